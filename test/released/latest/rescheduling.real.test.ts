// `reschedule` and `status` beside hosts of the latest release, and through a rollback to that release.
import { assert, describe, it } from "@effect/vitest"
import { Clock, DateTime, Effect, Layer } from "effect"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { allHandled, good, idsUpTo, inbox, openCluster, reschedule, send } from "../../adapters/inbox/cluster.ts"
import { releasedProgram } from "../../adapters/inbox/releasedProgram.ts"
import { becomes } from "../banks.ts"
import { describeHandovers } from "../handovers.ts"
import * as today from "../usage.ts"
import { latest, releasesSince } from "../version.ts"

const HOUR_MS = 3_600_000
const names = idsUpTo(8, "account")

describe.each(["strict", "gossip"] as const)("[U3] on the %s backend", { timeout: TIMEOUT_MS }, (backend) => {
  it(`reschedule and status work on hosts of ${latest}, and during their upgrade`, async () => {
    const { deploy, get, log, setClocksAhead, until } = await openCluster(await releasedProgram({ hasInbox: true }), {
      backend
    })
    const at = DateTime.makeUnsafe(Math.ceil(await get(Clock.currentTimeMillis)) + HOUR_MS)
    await get(Effect.forEach(names, (id) => inbox.send(id, "Add", { id }, { id, at, start: {} })))
    const moved: Array<string> = []
    for (const host of ["a", "b"]) {
      const waiting = names.slice(moved.length)
      for (const id of waiting) assert.deepStrictEqual(await get(inbox.status(id, id)), { state: "Waiting", at })
      for (const id of waiting.slice(0, 3)) {
        assert.strictEqual(await get(reschedule(id, id, 0, "!")), "Rescheduled")
        moved.push(id)
      }
      await until(allHandled, moved.map((id) => `${id}!`))
      await deploy(good, [host])
    }
    setClocksAhead(HOUR_MS)
    await until(allHandled, names.map((id) => moved.includes(id) ? `${id}!` : id), 120_000)
    assert.notMatch(log(), /Reschedule|Status/)
  })

  it.each(["a rollback", "a kill"])(
    `a host of ${latest} delivers rescheduled messages at their new times after %s`,
    async (how) => {
      const released = await releasedProgram({ hasInbox: true })
      const { deploy, get, pass, setClocksAhead, until, world } = await openCluster(good, { backend })
      for (const name of names) {
        await get(Effect.all([send(name, `${name} later`, 60_000), send(name, `${name} sooner`, 2 * HOUR_MS)]))
        await get(
          Effect.all([reschedule(name, `${name} later`, HOUR_MS), reschedule(name, `${name} sooner`, 60_000, "!")])
        )
      }
      await deploy(released, ["b"])
      if (how === "a kill") world.crash("a")
      else await deploy(released, ["a"])
      const sooner = names.map((name) => `${name} sooner!`)
      await until(allHandled, sooner, 120_000)
      await pass(30_000)
      assert.deepStrictEqual(await get(allHandled), sooner)
      setClocksAhead(3 * HOUR_MS)
      await until(allHandled, [...sooner, ...names.map((name) => `${name} later`)].sort(), 120_000)
    }
  )
})

describeHandovers(
  "[U2] a rescheduled message is delivered once, with its new payload and its old args",
  { file: "usage.ts", releases: releasesSince("3fa003e5"), today },
  Effect.fnUntraced(function* ({ database, reader, step, writer }) {
    const on = ({ inbox, layerNode }: typeof today) => Layer.provideMerge(inbox.layer, layerNode(database.place))
    const id = "fee"
    const send = ({ inbox }: typeof today) =>
      inbox.send(step, "Meter", { id, units: 1n }, { id, at: Date.now() + HOUR_MS, start: { plan: "gold" } })
    yield* Effect.provide(send(writer), on(writer))
    // This node stops before the new time, or else leaves a pending send, since it hosts no accounts.
    const message = { tag: "Meter", payload: { id, units: 2n } } as const
    const move = Effect.suspend(() => today.inbox.reschedule(step, id, { at: Date.now() + 2000, message }))
    assert.strictEqual(yield* Effect.provide(move, on(today)), "Rescheduled")
    yield* Effect.provide(
      Effect.andThen(send(reader), becomes("the message is handled", reader.linesOf(step), ["fee 2 gold"])),
      Layer.provideMerge(reader.layerAccounts(), on(reader))
    )
  })
)
