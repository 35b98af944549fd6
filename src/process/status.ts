/**
 * The life of a process on one node, as a state machine: most start, run and are closed.
 *
 * | from                                     | to                  | when                                                       |
 * | ---------------------------------------- | ------------------- | ---------------------------------------------------------- |
 * | `starting`                               | `running`           | its claim is written                                       |
 * | `starting`                               | `prepared`          | a move has brought its state                               |
 * | `prepared`                               | `running`, `waking` | the move is committed; `waking` if it has yet to `acquire` |
 * | `running`                                | `passive`           | it is idle for `idleTimeout`                               |
 * | `passive`                                | `waking`            | a message comes                                            |
 * | `waking`                                 | `running`           | it has started                                             |
 * | `waking`                                 | `passive`           | a moved process can't start here, and is moved again       |
 * | `running`, `passive`, `waking`           | `frozen`            | it is about to be moved or merged                          |
 * | `frozen`                                 | the status before   | the move or merge has failed, or the merge is done         |
 * | `running`, `passive`, `waking`, `frozen` | `restarting`        | it has crashed or ended by itself, or follows one that did |
 * | `restarting`                             | `running`           | it has started                                             |
 * | `restarting`                             | `frozen`            | it is moved during a pause                                 |
 * | any                                      | `closed`            | it ends here, for good                                     |
 */
export type ProcessStatus =
  /** `init` runs for the first time; not registered yet. */
  | "starting"
  /** Target copy of a move; serves once the move is committed. */
  | "prepared"
  | "running"
  /** Keeps its state and queues messages without handling them. */
  | "frozen"
  | "restarting"
  /** Keeps only its state; the next message wakes it. */
  | "passive"
  /** `init` runs again, with the state that was kept or moved. */
  | "waking"
  | "closed"

/** Whether the status may change so: comparisons instead of a table, since every start of a process asks. */
export const mayBecome = (from: ProcessStatus, to: ProcessStatus): boolean => {
  if (from === to) return true
  switch (from) {
    case "starting":
      return to === "running" || to === "prepared" || to === "closed"
    case "prepared":
      return to === "running" || to === "waking" || to === "closed"
    case "running":
      return to === "frozen" || to === "passive" || to === "restarting" || to === "closed"
    case "passive":
      return to === "waking" || to === "frozen" || to === "restarting" || to === "closed"
    case "restarting":
      return to === "running" || to === "frozen" || to === "closed"
    case "waking":
    case "frozen":
      return to !== "starting" && to !== "prepared"
    case "closed":
      return false
  }
}

/** Whether the process accepts messages, now or once it serves. */
export const isOpen = ({ status }: { readonly status: ProcessStatus }): boolean =>
  status !== "closed" && status !== "starting"
