/**
 * A late-bound reference to a part that is built after its user, because the part needs that user. The part is usually
 * a listener of a lower module.
 */
export class Port<Part> {
  #part: Part | undefined

  connect(part: Part): void {
    this.#part = part
  }

  /** The part, or `undefined` while the node is being built. Frames of other nodes may arrive that early. */
  get connected(): Part | undefined {
    return this.#part
  }

  /** The part, for code that can't go on without it. */
  get part(): Part {
    if (this.#part === undefined) throw new Error("This node is still being built")
    return this.#part
  }
}
