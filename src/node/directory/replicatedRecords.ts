/** Holds replicated values about processes, such as reports of permanent failures, by sworm, name and writing node. */
import type { SectionId } from "../../protocol/rules/ids.ts"

const NO_VALUES: ReadonlyMap<SectionId, never> = new Map<SectionId, never>()

export class ReplicatedRecords<A> {
  readonly #sworms = new Map<string, Map<string, Map<SectionId, A>>>()

  set(sworm: string, name: string, section: SectionId, value: A | undefined): void {
    const names = this.#sworms.getOrInsertComputed(sworm, () => new Map())
    const valuesBySection = names.getOrInsertComputed(name, () => new Map())
    if (value !== undefined) valuesBySection.set(section, value)
    else valuesBySection.delete(section)
    if (valuesBySection.size === 0) names.delete(name)
  }

  /** Returns the value that each node has written for the name, by the node's section id. */
  of(sworm: string, name: string): ReadonlyMap<SectionId, A> {
    return this.#sworms.size === 0 ? NO_VALUES : this.#sworms.get(sworm)?.get(name) ?? NO_VALUES
  }

  *names(sworm: string): Generator<string> {
    yield* this.#sworms.get(sworm)?.keys() ?? []
  }
}
