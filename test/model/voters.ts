/**
 * A model of who has a vote, which runs the engine's own rules (`protocol/rules/nextSeats.ts`). An operator performs the steps
 * of one operation, and one machine is cut off for good at any moment. Afterwards, the hosts that stay must run.
 *
 * A change of the list is one step here, since `voterChanges.ts` and `elections.ts` cover the agreement on it.
 */
import { nodeOf, type SectionId, sectionId } from "../../src/protocol/rules/ids.ts"
import { majority } from "../../src/protocol/rules/majority.ts"
import { nextSeats, type Standing } from "../../src/protocol/rules/nextSeats.ts"
import {
  isQuorumOf,
  isQuorumOfRest,
  keyOfSeats,
  NO_VOTERS,
  type Seats,
  type VoterFate
} from "../../src/protocol/rules/voterLists.ts"
import { type Exploration, shortestHistory, type Step } from "./shortestHistory.ts"

export interface SeatRules {
  /** A voter that is leaving, or is cordoned and empty, gives up its vote. */
  readonly resignsEarly: boolean
  /** It does so only once each other voter has responded again, or has lost its vote. */
  readonly awaitsOtherVoters: boolean
  /** It waits for that even if no host stays. */
  readonly awaitsWithoutHosts: boolean
  /** Beside exactly two staying voters, one such node remains a witness. */
  readonly keepsThirdVoter: boolean
  /** A failover waits for the silence of a host without a vote, as for a voter's. */
  readonly awaitsSilenceOfResigned: boolean
  /** Other members make up three voters. */
  readonly hasWitnesses: boolean
  /** These three are on three machines. */
  readonly separatesMachines: boolean
  /** A member that is younger than the hosts, and than ten minutes, is no witness. */
  readonly excludesScripts: boolean
  /** A witness never wins a tie against a host. */
  readonly prefersHosts: boolean
  /** Witnesses change the list without a host. */
  readonly witnessesPropose: boolean
}

export const seatRules: SeatRules = {
  resignsEarly: true,
  awaitsOtherVoters: true,
  awaitsWithoutHosts: true,
  keepsThirdVoter: true,
  awaitsSilenceOfResigned: true,
  hasWitnesses: true,
  separatesMachines: true,
  excludesScripts: true,
  prefersHosts: true,
  witnessesPropose: true
}

/**
 * An operation, such as `"+a +b | -a !a"`. The steps before the bar have happened, and the list has followed them. A node
 * joins with `+`, begins its shutdown or drain with `-`, leaves with `!`, and is switched off with `#`. The nodes `a` to `h`
 * are hosts, `s` and `t` are scripts, and the others only call the sworm. `+v@w` starts `v` on the machine of `w`.
 */
export type Operation = string

/**
 * A node that is `"cut off"` still runs, and the others have yet to notice. It is then `"dead"` to them, and `"stopped"` once
 * its lease has ended.
 */
type Phase = "staying" | "resigning" | "left" | "cut off" | "dead" | "stopped"

interface SeatNode {
  readonly section: SectionId
  readonly machine: string
  readonly phase: Phase
}

interface SeatState {
  readonly nodes: ReadonlyArray<SeatNode>
  readonly seats: Seats
  readonly steps: ReadonlyArray<string>
  /** A fault is `"excused"` if no choice of voters could have survived it. */
  readonly fault: "none" | "survivable" | "excused"
  readonly runsTwice?: string
}

const idOf = ({ section }: SeatNode): string => nodeOf(section)
const isHost = (node: SeatNode): boolean => idOf(node) <= "h"
const isScript = (node: SeatNode): boolean => "st".includes(idOf(node))
const isLiving = ({ phase }: SeatNode): boolean => phase === "staying" || phase === "resigning"
const isStayingHost = (node: SeatNode): boolean => isHost(node) && node.phase === "staying"
const machinesOf = (nodes: ReadonlyArray<SeatNode>): number => new Set(nodes.map(({ machine }) => machine)).size

const nodeAt = ({ nodes }: SeatState, section: SectionId): SeatNode => nodes.find((node) => node.section === section)!

const withPhase = (state: SeatState, phase: Phase, changes: (node: SeatNode) => boolean): SeatState => ({
  ...state,
  nodes: state.nodes.map((node) => changes(node) ? { ...node, phase } : node)
})

const hasQuorum = (rules: SeatRules, state: SeatState): boolean => {
  const seats = rules.prefersHosts ? state.seats : { ...state.seats, witnesses: [] }
  const side = new Set(state.nodes.filter(isLiving).map(({ section }) => section))
  const fateOf = (voter: SectionId): VoterFate => nodeAt(state, voter).phase === "left" ? "left" : "mayRun"
  return seats.voters.every((voter) => fateOf(voter) === "left") || isQuorumOf(majority, seats, side) ||
    isQuorumOfRest(majority, seats, side, fateOf)
}

const standingOf = (rules: SeatRules, node: SeatNode): Standing => {
  const isResigning = rules.resignsEarly && node.phase === "resigning"
  return {
    isHost: isHost(node),
    isResigning,
    admitsWitnesses: true,
    mayWitness: isResigning ? rules.keepsThirdVoter : rules.hasWitnesses,
    stopWithinMs: 6000,
    isEstablished: !(rules.excludesScripts && isScript(node)),
    machine: (rules.separatesMachines ? node.machine : idOf(node)).charCodeAt(0)
  }
}

/** Returns the seats that the living nodes would choose next, unless they want no change or can't make it. */
const changeOf = (rules: SeatRules, state: SeatState): Seats | undefined => {
  const { nodes, seats } = state
  const proposes = (node: SeatNode): boolean =>
    isLiving(node) && (isHost(node) || (rules.witnessesPropose && seats.witnesses.includes(node.section)))
  if (!nodes.some(proposes) || !hasQuorum(rules, state)) return undefined
  const responds = (node: SeatNode): boolean => isLiving(node) || (node.phase === "cut off" && !rules.awaitsOtherVoters)
  const awaitsSilence = (member: SectionId): boolean =>
    seats.hosts.includes(member) && (rules.awaitsSilenceOfResigned || seats.voters.includes(member))
  const wanted = nextSeats(seats, {
    survives: majority,
    standings: new Map(nodes.filter(responds).map((node) => [node.section, standingOf(rules, node)])),
    isLost: (member) => {
      const { phase } = nodeAt(state, member)
      return phase === "left" || phase === "stopped" || (phase === "dead" && !awaitsSilence(member))
    },
    hasClaims: () => false
  })
  return keyOfSeats(wanted) === keyOfSeats(seats) ? undefined : wanted
}

/** Whether a shutdown or a drain still waits. */
const isHeldUp = (rules: SeatRules, state: SeatState, { section }: SeatNode): boolean => {
  const { nodes, seats } = state
  if (!seats.voters.includes(section) || !hasQuorum(rules, state)) return false
  if (!rules.awaitsWithoutHosts && !nodes.some(isStayingHost)) return false
  const isInDoubt = (voter: SectionId): boolean =>
    !["staying", "resigning", "left"].includes(nodeAt(state, voter).phase)
  return (rules.awaitsOtherVoters && seats.voters.some(isInDoubt)) || changeOf(rules, state) !== undefined
}

/** Returns the state after the operator's next step, unless that step has to wait. */
const operate = (rules: SeatRules, before: SeatState): SeatState | undefined => {
  const [[verb, id, , machine = id] = "", ...steps] = before.steps
  if (verb === undefined) return undefined
  const state = { ...before, steps }
  if (verb === "+") {
    const joined: SeatNode = { section: sectionId(id!, state.nodes.length + 1), machine: machine!, phase: "staying" }
    // A list ends with the last node that knows it.
    return { ...state, nodes: [...state.nodes, joined], seats: state.nodes.some(isLiving) ? state.seats : NO_VOTERS }
  }
  const node = state.nodes.find((one) => idOf(one) === id)!
  if (!isLiving(node)) return state
  if (verb !== "-" && !isScript(node) && isHeldUp(rules, state, node)) return undefined
  return withPhase(state, verb === "-" ? "resigning" : verb === "!" ? "left" : "stopped", (one) => one === node)
}

/** Whether the sworm has to survive the loss of these nodes. */
const isSurvivable = (rules: SeatRules, state: SeatState, victims: ReadonlyArray<SeatNode>): boolean => {
  const lasting = state.nodes.filter((node) => isLiving(node) && !isScript(node))
  const voters = lasting.filter(({ section }) => state.seats.voters.includes(section))
  if (machinesOf(voters) >= 3 || (!victims.some(isHost) && voters.some(isStayingHost))) return true
  const staying = lasting.filter(({ phase }) => phase === "staying")
  const couldHaveThree = machinesOf(staying) >= 2 && machinesOf(lasting) >= 3
  const hasSuccessor = staying.length > 0 && victims.every(({ phase }) => phase === "resigning")
  return changeOf(rules, state) === undefined && (couldHaveThree || hasSuccessor)
}

const describeSeats = ({ voters, witnesses }: Seats): string =>
  voters.map((voter) => witnesses.includes(voter) ? `(${nodeOf(voter)})` : nodeOf(voter)).join("") || "nobody"

/** Yields the steps that happen by themselves, sooner or later. */
function* progress(rules: SeatRules, state: SeatState): Generator<Step<SeatState>> {
  const seats = changeOf(rules, state)
  if (seats !== undefined) {
    const overtaken = state.seats.hosts.filter((host) => !seats.hosts.includes(host)).map((host) => nodeAt(state, host))
    const running = overtaken.find(({ phase }) => phase !== "left" && phase !== "stopped")
    yield [`${describeSeats(seats)} vote`, { ...state, seats, ...running && { runsTwice: idOf(running) } }]
  }
  for (const [from, to] of [["cut off", "dead"], ["dead", "stopped"]] as const) {
    if (state.nodes.some(({ phase }) => phase === from)) yield [to, withPhase(state, to, ({ phase }) => phase === from)]
  }
  const operated = operate(rules, state)
  if (operated !== undefined) yield [state.steps[0]!, operated]
}

function* next(rules: SeatRules, state: SeatState): Generator<Step<SeatState>> {
  yield* progress(rules, state)
  if (state.fault !== "none") return
  for (const [machine, victims] of Map.groupBy(state.nodes.filter(isLiving), ({ machine }) => machine)) {
    const fault = isSurvivable(rules, state, victims) ? "survivable" : "excused"
    yield [`${machine} is cut off`, { ...withPhase(state, "cut off", (node) => victims.includes(node)), fault }]
  }
}

const violation = (rules: SeatRules, state: SeatState): string | undefined => {
  if (state.runsTwice !== undefined) return `the processes of ${state.runsTwice} fail over while it runs them`
  if (state.fault === "excused" || !progress(rules, state).next().done) return undefined
  if (state.steps.length > 0) return `${state.steps[0]} waits forever`
  const runs = ({ section }: SeatNode): boolean => state.seats.hosts.includes(section) && hasQuorum(rules, state)
  const stopped = state.nodes.filter((node) => isStayingHost(node) && !runs(node))
  return stopped.length === 0 ? undefined : `${stopped.map(idOf).join("")} can't run`
}

const firstOf = (rules: SeatRules, operation: Operation): SeatState => {
  const [done = [], steps = []] = operation.split("|").map((part) => part.split(" ").filter((step) => step !== ""))
  let state: SeatState = { nodes: [], seats: NO_VOTERS, steps: done, fault: "none" }
  for (let step; (step = progress(rules, state).next().value) !== undefined;) state = step[1]
  return { ...state, steps }
}

/** Searches for a history after which a sworm stays stopped, or runs a process twice. */
export const exploreOperation = (rules: SeatRules, operation: Operation): Exploration =>
  shortestHistory({
    first: firstOf(rules, operation),
    next: (state) => next(rules, state),
    violation: (state) => violation(rules, state),
    keyOf: (state) => JSON.stringify(state)
  })
