// Random lives of a process: its status changes only as the table says, and each change of the table occurs.
import { assert, describe, it } from "@effect/vitest"
import { Placement, Process } from "@sworm/sworm"
import { Effect, Exit, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import type { Hosted, HostedType } from "../../../../src/model/hosted/hostedSworm.ts"
import { Timings } from "../../../../src/process/load/callLatency.ts"
import { compileType } from "../../../../src/process/definition/compileType.ts"
import { type Failed, NO_CHAIN } from "../../../../src/process/messages/envelope.ts"
import { LocalProcess, type ProcessOwner } from "../../../../src/process/localProcess.ts"
import { receiveBatch } from "../../../../src/process/messages/mailbox.ts"
import { mayBecome, type ProcessStatus } from "../../../../src/process/lifecycle/status.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { idleLoadMonitor } from "../../idleLoadMonitor.ts"

const Life = Process.make("Life", {
  state: Schema.Int,
  snapshot: false,
  restartLimit: { max: 3, within: "1 second" },
  protocol: [Rpc.make("Answer"), Rpc.make("Wait"), Rpc.make("Die"), Rpc.make("DieLater"), Rpc.make("Stop")]
})

const statuses = Object.keys(
  {
    starting: 0,
    prepared: 0,
    running: 0,
    frozen: 0,
    restarting: 0,
    passive: 0,
    waking: 0,
    closed: 0
  } satisfies Record<ProcessStatus, 0>
) as ReadonlyArray<ProcessStatus>

/** Records each change of the status when it is first read. */
class Watched extends LocalProcess {
  readonly changes: Array<string> = []
  #seen: ProcessStatus = "starting"

  override get status(): ProcessStatus {
    const { status } = this.lifecycle
    if (status !== this.#seen) this.changes.push(`${this.#seen} to ${status}`)
    return this.#seen = status
  }
}

/** Runs a process through random steps. `random` also decides whether its resource can be opened. */
const live = (seed: number): Effect.Effect<Watched> =>
  Effect.gen(function* () {
    const random = seededRandom(seed)
    const isLikely = (share: number): boolean => random() < share
    const context = yield* Effect.context<never>()
    const later = Effect.sleep(5)
    const type: HostedType = compileType(Life, {}, {
      acquire: () => Effect.suspend(() => isLikely(0.2) ? Effect.fail("closed") : isLikely(0.5) ? later : Effect.void),
      init: ({ handoff }) => Exit.succeed(handoff ?? 0),
      handlers: {
        Answer: () => Exit.void,
        Wait: () => later,
        Die: () => Exit.die("now"),
        DieLater: () => Effect.andThen(later, Effect.die("later")),
        Stop: (_, self) => self.stop
      },
      run: undefined,
      beginHandoff: undefined,
      resolveConflict: undefined,
      stop: undefined
    }, context)
    const hosted: Hosted = {
      id: "lives",
      durable: true,
      types: new Map([[type.name, type]]),
      placement: Placement.rendezvous,
      redistribution: "passive",
      maxChildren: Infinity,
      maxResident: Infinity
    }
    let epoch = 1
    const fork = (effect: Effect.Effect<unknown>): void => void Effect.runForkWith(context)(effect)
    const nothing = (): void => {}
    const owner: ProcessOwner = {
      node: { id: "a", boot: 1, section: "1/a" },
      nowMs: () => 0,
      wallMs: () => 0,
      timings: new Timings(() => 0),
      loadMonitor: idleLoadMonitor(),
      renew: () => ++epoch,
      maxAnswerBytes: 0,
      crashed: nothing,
      ended: (process) => fork(process.close("Ended")),
      listTimers: nothing,
      armTimers: nothing,
      timerFailed: nothing,
      warn: nothing,
      onServingChanged: (process) => void process.status,
      // the move to the next node fails, and the process resumes here
      moveAfterFailedStart: (process) => {
        if (isLikely(0.5)) return false
        fork(
          Effect.map(Effect.andThen(later, () => process.lifecycle.freeze("move")), () => process.lifecycle.resume())
        )
        return true
      },
      markUsed: nothing
    }
    const restart = (["permanent", "transient", "temporary"] as const)[Math.floor(3 * random())]!
    const process = new Watched(owner, hosted, type, "one", { type: type.name, args: {}, restart }, epoch)
    const isMoved = isLikely(0.6)
    const started = isMoved && isLikely(0.7)
      ? process.incomingMove.deferStart({ from: "1/b", state: { state: 1 }, tried: [] })
      : process.code.start(undefined)
    const starting = yield* Effect.forkChild(started)
    yield* TestClock.adjust(5)
    if (starting.pollUnsafe()?._tag !== "Success") return process
    if (isMoved) process.lifecycle.prepare()
    assert.strictEqual(process.status, isMoved ? "prepared" : "starting")
    const send = (tag: string) => (): void =>
      process.receive({
        message: type.messages.get(tag)!,
        payload: undefined,
        from: undefined,
        chain: NO_CHAIN,
        answer: nothing,
        forward: () => assert.fail("nobody takes it over")
      })
    const settling = [
      () => process.serve(++epoch),
      () => fork(process.lifecycle.freeze("move")),
      () => process.isIdle && process.lifecycle.sleep()
    ]
    const steps: ReadonlyArray<() => unknown> = [
      ...settling,
      ...settling,
      ...settling,
      () => process.lifecycle.restartForLink(),
      () => process.lifecycle.freezeIfDown(),
      () => process.lifecycle.reset(),
      () => (process.noteUnaskedStart(), process.status === "running" && process.crash(Exit.die("in run") as Failed)),
      // a caller may end the process while it gets its answer
      () => receiveBatch(process, () => isLikely(0.2) ? fork(process.close("Shutdown")) : send("Answer")()),
      ...Life.protocol.map(({ _tag }) => send(_tag))
    ]
    while (isLikely(0.95)) {
      steps[Math.floor(random() * steps.length)]!()
      assert.include(statuses, process.status)
      if (isLikely(0.5)) yield* TestClock.adjust(isLikely(0.5) ? 1 : 5)
    }
    yield* process.close("Shutdown")
    for (const step of steps) step()
    yield* TestClock.adjust(10)
    assert.strictEqual(process.status, "closed", `seed ${seed}`)
    return process
  })

describe("the status of a process", () => {
  it.effect("makes only the allowed transitions until the process is closed", () =>
    Effect.gen(function* () {
      const seen = new Set<string>()
      for (let seed = 1; seed <= 200; seed++) {
        const process = yield* live(seed)
        for (const change of process.changes) seen.add(change)
      }
      const allowed = statuses.flatMap((from) =>
        statuses.filter((to) => from !== to && mayBecome(from, to)).map((to) => `${from} to ${to}`)
      )
      assert.deepStrictEqual([...seen].sort(), allowed.sort())
    }))
})
