import { orUndefined } from "./orUndefined.ts"

/**
 * Tests one assumption about the internals of Effect or Deno, on first use. `docs/internals/reliances.md` lists all
 * such assumptions. The test must be synchronous, so that it doesn't change the order of any other work.
 */
export class Probe {
  readonly #test: () => boolean
  #result: boolean | undefined

  constructor(test: () => boolean) {
    this.#test = test
  }

  /** Whether the assumption holds. A test that throws has failed. */
  get passes(): boolean {
    return this.#result ??= orUndefined(this.#test) === true
  }
}
