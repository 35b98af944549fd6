/** The endpoints that have rejected one request or watch, and that it therefore avoids. */
import type { Endpoints } from "./endpoints.ts"
import type { EtcdError } from "./EtcdError.ts"

export class Rejections {
  readonly #endpoints: Endpoints
  readonly #errors = new Map<string, EtcdError>()

  constructor(endpoints: Endpoints) {
    this.#endpoints = endpoints
  }

  /** Records a rejection, and returns whether it is the endpoint's first. */
  add(error: EtcdError): boolean {
    const isFirst = !this.#errors.has(error.endpoint)
    this.#errors.set(error.endpoint, error)
    return isFirst
  }

  get errors(): ReadonlyArray<EtcdError> {
    return [...this.#errors.values()]
  }

  get areAll(): boolean {
    return this.#endpoints.all.every((endpoint) => this.#errors.has(endpoint))
  }

  /** Whether so many endpoints have rejected the request that the cause lies with the client, or with all of etcd. */
  get areMost(): boolean {
    return 2 * this.#errors.size > this.#endpoints.all.length
  }

  /** Returns the next endpoint that has not rejected the request, or `endpoint` if there is none. */
  after(endpoint: string): string {
    const { all } = this.#endpoints
    const at = all.indexOf(endpoint) + 1
    return [...all.slice(at), ...all.slice(0, at)].find((other) => !this.#errors.has(other)) ?? endpoint
  }
}
