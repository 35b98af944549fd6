/** The rules for how often, and in which order, calls and casts are executed. */
import { isTurn, type Run, type Step } from "../history.ts"
import * as T from "../timings.ts"
import { REQUESTS } from "./errors.ts"
import type { Facts } from "./facts.ts"
import { type Allowance, each, type Rule } from "./rule.ts"
import { extended, is, ROUGH, since } from "./terms.ts"

const NOT_EXECUTED = ["NotRegistered", "Stopped", "MailboxFull", "Reentrant"]
const ONE_HANDLER = ["call", "uninterruptibleCall", "guardedCall", "keyedCall", "cast", "commit"] as const

/** An interruption that arrives during a finalizer takes effect only after the read has recorded its own outcome. */
const isInterruptedRead = (run: Run, facts: Facts): boolean =>
  run.place === "read" &&
  (run.outcome === "interrupted" ||
    ((facts.faults.onProcess(run.name, run).length > 0 || facts.crashesDuring(run, run)) &&
      run.steps.some(({ isFinalizer }) => isFinalizer)))

const earlierTurnsOf = (call: Step): ReadonlyArray<Run> => call.runs.filter(isTurn).slice(0, -1)

const REPEATED_HANDLERS: ReadonlyArray<Allowance<Step>> = [{
  id: "node lost",
  says: "If a fault cuts off the node of the process or of the caller, or splits the process, " +
    "Sworm may retry the call on another instance.",
  applies: (call, { faults }) =>
    earlierTurnsOf(call).every((turn) =>
      faults.onNode(turn.node, { ...turn, endMs: call.runs.at(-1)!.startMs }, ROUGH).length > 0 ||
      faults.onNode(call.run.node, call, ROUGH).length > 0 || faults.isSplit(call.target, call)
    )
}, {
  id: "rolled back by a shutdown",
  says:
    "If a fault on its node, such as a shutdown, interrupts the turn of a durable process, Sworm may retry the call.",
  applies: (call, { faults, program }) =>
    program.durable &&
    earlierTurnsOf(call).every((turn) => turn.outcome === "interrupted" && faults.onNode(turn.node, turn).length > 0)
}]

const receiversOf = (cast: Step, { program }: Facts): ReadonlyArray<string> =>
  is(cast, "cast") ? [cast.target] : program.names

const LOST_CAST: Allowance<Step> = {
  id: "connection or node lost",
  says: "A cast can be lost without a report if a fault strikes the node of its sender or cuts off its receiver.",
  applies: (cast, facts) => {
    // A cast can wait in the mailbox behind any number of turns.
    const waiting = since(cast.startMs)
    return facts.faults.onNode(cast.run.node, extended(cast, T.promptMs(facts.program))).length > 0 ||
      receiversOf(cast, facts).some((name) => facts.faults.onWork(name, waiting, ROUGH).length > 0)
  }
}

/** The turn of the same state that was running when a turn began. */
const rivalOf = (turn: Run, facts: Facts): Run | undefined =>
  facts.turns.find((one) =>
    one.state.life === turn.state.life && one.id < turn.id && turn.id < one.end && !facts.nestedIn(one).includes(turn)
  )

const CONCURRENT_TURNS: ReadonlyArray<Allowance<Run>> = [{
  id: "earlier instance",
  says: "A handler that resists its interruption can still be running when the next instance begins a turn.",
  applies: (turn, facts) => {
    const rival = rivalOf(turn, facts)!
    return facts.runs.some(({ id, name, place }) =>
      place === "init" && name === turn.name && rival.id < id && id < turn.id
    )
  }
}, {
  id: "two instances",
  says: "While a process has two instances on gossip, each instance runs its own turns.",
  applies: (turn, facts) => rivalOf(turn, facts)!.node !== turn.node && facts.faults.isSplit(turn.name, turn)
}]

export const callRules: ReadonlyArray<Rule> = [{
  id: "call-twice",
  says: "A call takes effect at most once, even if its process moves.",
  needs: "stored turns",
  check: each(
    ONE_HANDLER,
    ({ runs }, { fates }) =>
      runs.filter((run) => isTurn(run) && fates.hasEffect(run)).length > 1 && "it has taken effect twice"
  )
}, {
  id: "handler-twice",
  says: "The handler of a call or a cast runs at most once.",
  needs: "intact database",
  check: each(ONE_HANDLER, (call) => earlierTurnsOf(call).length > 0 && "its handler has run twice"),
  unless: REPEATED_HANDLERS
}, {
  id: "executed-anyway",
  says: "A call whose error says that it was not executed never takes effect, not even as a delayed duplicate.",
  needs: "stored turns",
  check: each(
    REQUESTS,
    ({ error = "", runs }, { fates }) =>
      NOT_EXECUTED.includes(error) && runs.some((run) => fates.hasEffect(run)) && "it has taken effect"
  )
}, {
  id: "begun-anyway",
  says: "If a call fails with `mayHaveRun: false`, no handler has begun it, except for a read that was interrupted.",
  needs: "always",
  check: each(REQUESTS, ({ mayHaveRun, runs }, facts) =>
    mayHaveRun === false &&
    runs.some((run) => run.place !== "middleware" && !isInterruptedRead(run, facts)) &&
    "its handler has begun")
}, {
  id: "key-twice",
  says: "Of all calls with the same idempotency key, only one commits, for as long as the process remembers the key. " +
    "A durable name remembers its keys after a `stop`, too.",
  needs: "stored turns",
  *check(facts) {
    const { fates, program, turns } = facts
    const outlastsLives = ({ id, name }: Run): boolean =>
      program.durable && !facts.mayEndByOptions(name, id) && facts.endsOf(name, id).every((end) => is(end, "stop"))
    const keyed = turns.filter((turn) => is(turn.cause!, "keyedCall") && fates.ofTurn(turn))
    for (const turn of keyed) {
      const first = keyed.find(({ cause, id, name, startMs, state }) =>
        name === turn.name &&
        id < turn.id && (state.life === turn.state.life || outlastsLives(turn)) &&
        cause!.operation.key === turn.cause!.operation.key &&
        turn.startMs < startMs + T.keysMsOf(program) - T.ROUNDING_MS
      )
      if (first !== undefined) yield { at: turn, text: `#${first.id} had the same key` }
    }
  }
}, {
  id: "cast-lost",
  says: "A cast that was sent is either handled or reported by `CastDropped`.",
  needs: "intact database",
  check: each(
    ["cast", "publish"],
    (cast, facts) =>
      cast.runs.length < (cast.count ?? 0) &&
      !receiversOf(cast, facts).some((name) => facts.isReported(name, cast.startMs, /^CastDropped/)) &&
      "it is lost without a report"
  ),
  unless: [LOST_CAST]
}, {
  id: "two-at-once",
  says: "A process runs one turn at a time, apart from the reentrant calls within that turn.",
  needs: "intact database",
  *check(facts) {
    for (const turn of facts.turns) {
      const rival = rivalOf(turn, facts)
      if (rival !== undefined) yield { at: turn, text: `it has begun during #${rival.id}` }
    }
  },
  unless: CONCURRENT_TURNS
}]
