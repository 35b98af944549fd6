/**
 * Remembers the processes that `Handoff.move` has put on this node. Rebalancing leaves them here until the hosts of
 * their sworm or the labels of those hosts change. The mark belongs to the instance, so it also ends when the process
 * sleeps or moves on.
 */
import type { Hosts } from "../node/placement/hosts.ts"
import type { LocalProcess } from "../process/localProcess.ts"

interface MovedProcesses {
  /** The serialized hosts and labels at the time of the moves. */
  readonly hosts: string
  readonly processes: WeakSet<LocalProcess>
}

export class ManualMoves {
  readonly #hosts: Hosts
  readonly #bySworm = new Map<string, MovedProcesses>()

  constructor(hosts: Hosts) {
    this.#hosts = hosts
  }

  add(process: LocalProcess): void {
    this.dropChanged()
    this.#bySworm
      .getOrInsertComputed(process.sworm, (sworm) => ({ hosts: this.#hostsOf(sworm), processes: new WeakSet() }))
      .processes.add(process)
  }

  has(process: LocalProcess): boolean {
    return this.#bySworm.get(process.sworm)?.processes.has(process) === true
  }

  /** Ends the manual moves of each sworm whose hosts or labels have changed. */
  dropChanged(): void {
    for (const [sworm, { hosts }] of this.#bySworm) if (this.#hostsOf(sworm) !== hosts) this.#bySworm.delete(sworm)
  }

  #hostsOf(sworm: string): string {
    const hosts = this.#hosts.of(sworm).map(({ labels, section }) =>
      JSON.stringify([section, Object.keys(labels).sort().map((key) => [key, labels[key]])])
    )
    return hosts.sort().join()
  }
}
