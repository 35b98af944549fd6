/**
 * A late-bound reference to a component of a node that is built after the code that uses it, because the component
 * itself needs that code. The component is usually a listener of a lower module.
 */
export class LateBound<Part> {
  #part: Part | undefined

  connect(part: Part): void {
    this.#part = part
  }

  /**
   * The referenced component, or `undefined` while the node is being built. Frames of other nodes may arrive that
   * early.
   */
  get connected(): Part | undefined {
    return this.#part
  }

  /** The referenced component, for code that can't continue without it. Throws while the node is being built. */
  get part(): Part {
    if (this.#part === undefined) throw new Error("This node is still being built")
    return this.#part
  }
}
