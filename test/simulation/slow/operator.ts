/** The person who is called if lists don't respond after the faults, and who does what the log says. */
import { Effect } from "effect"
import type { Cluster } from "./cluster.ts"
import { type GroundTruth, LOST_STATE, type Situation } from "./groundTruth.ts"

/** The words with which the log must offer both remedies. */
const REMEDIES = ["start those nodes again", "sworm forget"]

/** Returns the stopped nodes that the running nodes have named together with the remedies. */
export const nodesInAdvice = (
  { boots, history, living, livingBoots }: Cluster,
  subject: string
): ReadonlyArray<string> => {
  const advice = history.log.filter(({ atMs, text }) =>
    [subject, ...REMEDIES].every((words) => text.includes(words)) &&
    livingBoots.some(({ node, sinceMs }) => text.startsWith(`${node} `) && atMs >= sinceMs)
  )
  return [...boots.values()].filter(({ node, sinceMs }) =>
    !living.includes(node) && advice.some(({ atMs, text }) => text.includes(`"${node}"`) && atMs >= sinceMs)
  ).map(({ node }) => node)
}

export const forget = (cluster: Cluster, node: string): void => {
  const [host] = cluster.servingHosts
  cluster.note(`the operator runs sworm forget ${node} on ${host}`)
  // The log may also name a node that has been evicted since. The audit shows whether the remedy was sufficient.
  const command = Effect.catch(
    cluster.boots.get(host!)!.forget!(node),
    ({ message }) => Effect.sync(() => cluster.note(message))
  )
  cluster.world.run(host!, command)
}

export class Operator {
  /** The situations in which the operator has acted. */
  readonly situations: Array<Situation> = []
  readonly violations: Array<string> = []
  readonly #cluster: Cluster<GroundTruth>

  constructor(cluster: Cluster<GroundTruth>) {
    this.#cluster = cluster
  }

  /** Applies a remedy, and returns `false` if the ground truth or the log gives no reason for one. */
  intervene(silentNames: ReadonlyArray<string>): boolean {
    const { truth } = this.#cluster
    const lostMajority = truth.lostMajority()
    const situations = lostMajority ? [lostMajority] : silentNames.map((name) => truth.lostState(name))
    // A list that is silent without a reason fails as `down`, even if a remedy for the others might help it.
    if (!situations.every((situation) => situation !== undefined)) return false
    const { kind } = situations[0]!
    if (this.situations.some((earlier) => (earlier.kind === LOST_STATE) === (kind === LOST_STATE))) return false
    const named = nodesInAdvice(this.#cluster, kind === LOST_STATE ? "its state" : "has lost its majority")
    const unnamed = situations.find(({ missing }) => !missing.some((node) => named.includes(node)))
    if (unnamed !== undefined) {
      this.violations.push(`unadvised: ${kind}, but the log has no remedy that names ${unnamed.missing.join(" or ")}`)
      return false
    }
    this.situations.push({ kind, missing: named })
    for (const node of named) this.#applyRemedy(node)
    return true
  }

  #applyRemedy(node: string): void {
    const cluster = this.#cluster
    if (cluster.plan.remedy !== "restart") return forget(cluster, node)
    cluster.note(`the operator starts ${node} again`)
    cluster.start(node, false)
  }
}
