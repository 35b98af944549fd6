/**
 * A set of short-lived items, such as the callbacks of pending operations.
 *
 * A `Set` with many insertions and deletions often replaces its table, and V8 leaves the entries in the previous table.
 * Once one table has reached the old generation, all later tables and their entries follow it there, with everything that
 * the callbacks refer to. Here the table holds only cells, which are emptied.
 */

interface Cell<A> {
  item: A | undefined
}

export class PendingSet<A> {
  readonly #cells = new Set<Cell<A>>()

  /** Adds an item, and returns the function that removes it. */
  add(item: A): () => void {
    const cell: Cell<A> = { item }
    this.#cells.add(cell)
    return this.#removerOf(cell)
  }

  /** Removes each item for which `matches` holds, and passes it to `use`, in the order of insertion. */
  takeEach(matches: (item: A) => boolean, use: (item: A) => void): void {
    for (const cell of this.#cells) {
      const item = cell.item!
      if (!matches(item)) continue
      this.#remove(cell)
      use(item)
    }
  }

  takeAll(): ReadonlyArray<A> {
    const items: Array<A> = []
    this.takeEach(() => true, (item) => items.push(item))
    return items
  }

  #removerOf(cell: Cell<A>): () => void {
    return () => this.#remove(cell)
  }

  #remove(cell: Cell<A>): void {
    this.#cells.delete(cell)
    cell.item = undefined
  }
}
