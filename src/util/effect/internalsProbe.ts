import { orUndefined } from "../orUndefined.ts"

/**
 * Tests one assumption about the internals of Effect or Deno, on first use. `docs/internals/reliances.md` lists all
 * such assumptions. The test must be synchronous, so that it doesn't change the order of any other work.
 */
export class Probe {
  readonly #test: () => boolean
  readonly #fallBack: (() => void) | undefined

  /** `fallBack` runs if the test fails. It serves the paths that are too hot to read `passes` on each call. */
  constructor(test: () => boolean, fallBack?: () => void) {
    this.#test = test
    this.#fallBack = fallBack
  }

  /** Whether the assumption holds. A test that throws has failed. */
  get passes(): boolean {
    const value = orUndefined(this.#test) === true
    // The result replaces this getter, so that hot paths read only a constant field.
    Object.defineProperty(this, "passes", { value })
    if (!value) this.#fallBack?.()
    return value
  }
}
