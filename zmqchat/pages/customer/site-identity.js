/** The site in the name of a customer's account. */

export const SITE_SEPARATOR = ":"; // separates the site from the user id in an account name

/**
 * Return the URL of the standalone chat with a customer's site. It keeps this page's language.
 * @param {string} user an account, such as "shop:42" or "v-0123456789abcdef@shop"
 */
export function chatUrl(user) {
  const url = new URL(`/${location.search}`, location.href);
  const [, ofUser, ofVisitor] = /^(?:(.+?):|v-.+?@(.+))/.exec(user) ?? [];
  if (ofUser || ofVisitor) url.searchParams.set("site", ofUser || ofVisitor);
  return url;
}
