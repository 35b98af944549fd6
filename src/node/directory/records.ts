/** Values other than claims that sections have, by sworm and name. */
import type { SectionId } from "../../protocol/rules/ids.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

const NOTHING: ReadonlyMap<SectionId, never> = new Map<SectionId, never>()

export class Records<A> {
  readonly #sworms = new Map<string, Map<string, Map<SectionId, A>>>()

  set(sworm: string, name: string, section: SectionId, value: A | undefined): void {
    const names = getOrInsert(this.#sworms, sworm, () => new Map())
    const held = getOrInsert(names, name, () => new Map())
    if (value !== undefined) held.set(section, value)
    else held.delete(section)
    if (held.size === 0) names.delete(name)
  }

  /** The values of one name, by section. */
  of(sworm: string, name: string): ReadonlyMap<SectionId, A> {
    return this.#sworms.size === 0 ? NOTHING : this.#sworms.get(sworm)?.get(name) ?? NOTHING
  }

  *names(sworm: string): Generator<string> {
    yield* this.#sworms.get(sworm)?.keys() ?? []
  }
}
