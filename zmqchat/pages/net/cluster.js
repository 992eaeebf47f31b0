/**
 * Admin API for the cluster. Any node that responds queries the other nodes.
 *
 * @typedef {import("../client/credentials.js").Credentials} Credentials
 * @typedef {import("../client/rest.js").RestRequest} RestRequest
 *
 * @typedef {object} NodeStatus A node's self-reported status; times are in seconds.
 * @property {string} version
 * @property {string} state
 * @property {number} customers
 * @property {number} agents
 * @property {number | null} memoryBytes
 * @property {number} cpu CPU usage; 1 means one full core
 * @property {number} loopLag event loop lag
 * @property {number | null} commitP95
 * @property {number | null} deliveryP95
 * @property {number} messagesPerSecond
 * @property {Record<string, string>} hears (API field name) this node's view of each peer's state
 * @property {string | null} database the database problem, if any
 * @property {Record<string, boolean>} forwarders whether each forwarder is connected
 *
 * @typedef {object} NodeReport
 * @property {string} name
 * @property {string} url
 * @property {string} since ISO 8601
 * @property {string | null} [silentSince] ISO 8601
 * @property {NodeStatus | null} status null if the node did not report
 *
 * @typedef {"database" | "silent" | "refused" | "forwarder" | "unheard" | "twice" | "certificate" | "clock" | "receiver"
 *   | "busy" | "commits" | "deliveries" | "version" | "config"
 *   | "restore" | "other_secret" | "secret" | "setting" | "stranger"} ProblemKind
 *   The server defines these values. The kind "silent" means that a node does not
 *   respond, "unheard" that a node receives no heartbeats from a peer, and "twice" that two
 *   instances ran under the same node name.
 *
 * @typedef {object} ClusterProblem
 * @property {ProblemKind} kind
 * @property {string} subject a node or forwarder
 * @property {string} detail
 * @property {string} text a complete description, in English
 * @property {string | null} [cause] the text of another problem that explains this one
 * @property {string} [impact] what it means for customers, in English
 * @property {string} [advice] what to do, in English
 * @property {string} [link] the path of a page that can cure it
 *
 * @typedef {object} ClusterStatus
 * @property {ClusterProblem[]} troubles (API field name) the problems, most severe first
 * @property {NodeReport[]} nodes
 *
 * @typedef {object} OpenSession
 * @property {string} user
 * @property {string} role
 * @property {string} node
 * @property {string} since ISO 8601
 * @property {number} waitingBytes bytes that are queued for sending to the client
 *
 * @typedef {object} QueueStats Customers waiting for a reply.
 * @property {number} waiting
 * @property {number | null} longestMs
 */

import { ChatApi } from "../client/chat-api.js";
import { NodeList } from "../client/nodes.js";
import { sendRequest } from "../client/rest.js";
import { Changes } from "./changes.js";
import { refreshAll } from "./resource.js";

export class ClusterApi {
  origin = location.origin; // of the node that has reported the latest status
  #api;
  #changes = new Changes((request) => this.#api.requestOnce(request), refreshAll);

  /**
   * @param {Credentials} credentials
   * @param {string[]} urls of the nodes
   */
  constructor(credentials, urls) {
    this.#api = new ChatApi(new NodeList([location.origin, ...urls]), credentials);
  }

  /** @returns {Promise<ClusterStatus>} */
  status() {
    return this.#api.withCredentials(async (node, auth) => {
      const { data } = await sendRequest(node, { path: "/api/cluster" }, auth);
      this.origin = node;
      return data;
    });
  }

  /** @returns {Promise<OpenSession[]>} */
  sessions() {
    return this.#request({ path: "/api/cluster/sessions" });
  }

  /** @returns {Promise<QueueStats>} */
  queueStats() {
    // Every statistics report includes the current queue. Request a day with no data, which is the
    // cheapest query.
    const day = "2000-01-01";
    return this.#request({ path: "/api/numbers", query: { from: day, to: day } });
  }

  /**
   * Close all sessions of a user.
   * @param {string} user
   * @returns {Promise<{sessions: number, silent: string[]}>} the number of closed sessions, and the
   *   nodes that did not respond
   */
  kick(user) {
    return this.#request({ path: "/api/cluster/sessions", body: { user } });
  }

  /**
   * Ask a node to move its clients to other nodes.
   * @param {string} node
   * @returns {Promise<string>}
   */
  drain(node) {
    return this.#request({ path: "/api/cluster/drain", body: { node } });
  }

  /** @param {RestRequest} request */
  async #request(request) {
    const { path, body } = /** @type {any} */ (request);
    const response = body ? this.#changes.send(path, { repeat: "never", body }) : this.#api.request(request);
    return (await response).data;
  }
}
