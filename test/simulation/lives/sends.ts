/** Checks the sends of boxes to the post office, which never ends: an end of the sender must wait for them. */
import { about, type Call, callsOf, type Finding, type History, isOk, isRefused } from "./history.ts"

/** Whether a command may have dropped a send: `reset`, or on gossip an `unregister` that ends its name by force. */
const mayBeDropped = (send: Call, history: History): boolean =>
  callsOf(about(history, send.name), "reset", "unregister").some((command) =>
    (command.kind === "reset" || (history.setup.backend === "gossip" && !command.isQuiet)) &&
    (command.toMs >= send.fromMs || !(isOk(command) || isRefused(command)))
  )

/** The sends that must arrive. */
export const owedSends = (history: History): ReadonlyArray<Call> =>
  callsOf(history, "send", "sendAndStop").filter((send) => isOk(send) && !mayBeDropped(send, history))

export const checkSends = (history: History): ReadonlyArray<Finding> => {
  const notes = callsOf(history, "notes").at(-1)?.notes
  if (notes === undefined) return []
  const owed = owedSends(history)
  return callsOf(history, "send", "sendAndStop").flatMap((at) => {
    const times = notes.filter((id) => id === at.id).length
    if (times > 1) return [{ kind: "repeated", why: `its send has arrived ${times} times`, at }]
    if (times === 1 && isRefused(at)) return [{ kind: "executed", why: "its send has arrived", at }]
    return times === 0 && owed.includes(at) ? [{ kind: "undelivered", why: "its send has not arrived", at }] : []
  })
}
