/**
 * Selects the endpoint for requests. The current endpoint stays in use until it fails, and then the next endpoint takes
 * over.
 */
export class Endpoints {
  readonly all: readonly [string, ...ReadonlyArray<string>]
  #currentIndex = 0

  constructor(all: readonly [string, ...ReadonlyArray<string>]) {
    this.all = all
  }

  get current(): string {
    return this.all[this.#currentIndex] ?? this.all[0]
  }

  after(endpoint: string): string {
    return this.all[(this.all.indexOf(endpoint) + 1) % this.all.length] ?? this.all[0]
  }

  /** Switches from a failed endpoint to the next, unless a concurrent request has already switched. */
  failed(endpoint: string): void {
    if (endpoint === this.current) this.succeeded(this.after(endpoint))
  }

  /** Makes an endpoint that has responded the current endpoint. */
  succeeded(endpoint: string): void {
    this.#currentIndex = Math.max(0, this.all.indexOf(endpoint))
  }
}
