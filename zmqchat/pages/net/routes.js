/** Addresses and types of requests, by their route in the OpenAPI document. */

/**
 * @template {"get" | "post"} Method
 * @typedef {{[R in keyof ApiPaths]: ApiPaths[R][Method] extends object ? R : never}[keyof ApiPaths]}
 *   Route
 */

/**
 * The option `params`, if the route has placeholders.
 * @template Operation
 * @typedef {Operation extends {parameters: {path: infer P}}
 *   ? {params: Record<keyof P, string | number>} : {params?: undefined}} Params
 */

/**
 * @template Operation
 * @typedef {Operation extends {requestBody?: {content: {"application/json": infer B}}} ? B : never}
 *   Body
 */

/**
 * @template Operation
 * @typedef {Operation extends {responses: {200: {content: {"application/json": infer R}}}} ? R : never}
 *   Result
 */

/**
 * @param {string} route such as "/api/labels/{label}"
 * @param {Record<string, string | number>} [params]
 */
export function fillRoute(route, params = {}) {
  return route.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(params[name]));
}
