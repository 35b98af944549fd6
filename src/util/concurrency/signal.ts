/** Notifies listeners of a change, in the order in which they subscribed. */
export class Signal {
  readonly #listeners: Array<() => void> = []

  listen(listener: () => void): void {
    this.#listeners.push(listener)
  }

  readonly emit = (): void => {
    for (const listener of this.#listeners) listener()
  }
}
