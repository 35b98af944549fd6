/** R3 after a failure: the registration lapses, and any other running copy continues under a new one that names its origin. */
import { asEnded, regsOf } from "./claims.ts"
import { end, write } from "./copies.ts"
import { stopCovered } from "./knowledge.ts"
import { type Look, renew, step } from "./look.ts"
import { maybeEnded } from "./promises.ts"
import { type Bits, edit, isGone, lapsesOf, MAX_ORIGINS, MAX_REGS, note, originsOf, type State } from "./state.ts"

const bitsIn = (bits: Bits): Array<Bits> =>
  Array.from({ length: MAX_REGS }, (_, at) => bits & (1 << at)).filter((bit) => bit !== 0)

/** Two nodes that continue an origin at the same epoch choose the same registration. */
const continuationOf = (s: State, origin: Bits, epoch: number): Bits => {
  const known = s.continuations.findIndex((one) => one[0] === origin && one[1] === epoch)
  const at = MAX_ORIGINS + (known < 0 ? s.continuations.length : known)
  if (at >= MAX_REGS) throw new Error("This history has more registrations than the model has bits for.")
  if (known < 0) s.continuations = [...s.continuations, [origin, epoch]]
  return 1 << at
}

const stop = (s: State, id: number, named: Bits, deletedEpoch: number): void => {
  const { claim, deletedIds } = s.nodes[id]!.own
  end(s, id)
  write(edit(s, id), { claim: undefined, tombstone: [deletedIds | named, Math.max(deletedEpoch, claim!.epoch)] })
}

/** A copy exceeds its restart limit, or crashes and is temporary. */
export const failCopy = (s: State, id: number, deletedEpoch: number): void => {
  const { regs } = s.nodes[id]!.own.claim!
  note(s, { failed: [...s.ghost.failed, s.nodes[id]!.copy!.life] })
  stop(s, id, s.world.rules.lapse ? lapsesOf(regs) : regs, deletedEpoch)
  maybeEnded(s, originsOf(s, regs))
}

/** Ends all registrations with the origin of one that a caller has ended. Returns whether there are any. */
export const r3Descendants = (look: Look): boolean => {
  const { rules, s, view: { claims, deletedEpoch, lapsed, suspended, deletedIds } } = look
  if (!rules.origin || s.continuations.length === 0) return false
  const ended = deletedIds & ~lapsed
  const descendants = bitsIn(regsOf([...claims, ...suspended]) & ~ended)
    .reduce((all, reg) => (originsOf(s, reg) & originsOf(s, ended)) === 0 ? all : all | reg, 0)
  if (descendants === 0) return false
  step(look, "R3 end descendants", (node, s) => {
    write(node, { tombstone: [node.own.deletedIds | descendants, deletedEpoch] })
    stopCovered(s, node.id)
  })
  return true
}

/** A lapse covers the claim of this node. */
export const r3Lapsed = (look: Look): void => {
  const { node, rules, view } = look
  const { regs } = node.own.claim!
  const fate = fateOf(look)
  if (fate === "stops") step(look, "R3 stop", ({ id }, s) => stop(s, id, asEnded(rules, view, regs), view.deletedEpoch))
  if (fate !== "continues") return
  step(look, "R3 continue", (node, s) => {
    const epoch = view.highest + 1
    const origins = bitsIn(originsOf(s, regs & view.lapsed))
    renew(node, epoch, origins.reduce((all, origin) => all | continuationOf(s, origin, epoch), 0))
  })
}

/** A copy in the middle of a move continues wherever that leaves it. */
const fateOf = ({ node, view }: Look): "continues" | "waits" | "stops" => {
  const { copy } = node
  if (copy === undefined) return "stops"
  if (copy.status !== "prepared") return "continues"
  const source = view.suspended.find(({ section }) => section === copy.from)?.claim
  if (source?.mode === "live" && !isGone(node, copy.from)) return "waits"
  return source?.successor === node.section ? "continues" : "stops"
}
