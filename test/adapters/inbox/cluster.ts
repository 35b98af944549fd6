/** A simulated cluster of hosts whose program can be replaced, and a node "web" that hosts nothing. */
import { assert } from "@effect/vitest"
import { Clock, Effect, Layer, Stream } from "effect"
import { isDeepStrictEqual } from "node:util"
import { type Memory, Registry, type SnapshotStore, States } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import type { Simulation } from "@sworm/sworm/testing"
import { makeWorld } from "../../support/world.ts"
import { type Backend, backendOf, type Billing, billingOf, type Version } from "./billing.ts"

type NodeServices = Memory.Services | SnapshotStore.SnapshotStore
export type Services = Billing | Inbox.InboxOf<"Account"> | NodeServices

export interface Program {
  readonly layer: Layer.Layer<never, never, NodeServices>
}

export const programOf = (version: Version, options: Inbox.InboxOptions = {}, onHandled?: (name: string) => void) => {
  const billing = billingOf(version, onHandled)
  const inbox = Inbox.of(billing.Billing.receiver(billing.Account), options)
  return { ...billing, inbox, layer: Layer.provideMerge(inbox.layer, billing.accounts) }
}

export const good = programOf("good")
export const { inbox } = good

export const idsUpTo = (count: number, prefix = ""): Array<string> =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)

export const send = (name: string, id: string, delayMs = 0) =>
  Effect.flatMap(
    Clock.currentTimeMillis,
    (nowMs) => inbox.send(name, "Add", { id }, { id, start: {}, at: nowMs + delayMs })
  )
/** With a `suffix`, the message also gets a new payload, whose receiver appends that suffix to the id. */
export const reschedule = (name: string, id: string, delayMs: number, suffix?: string) =>
  Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
    const message = suffix === undefined ? undefined : { tag: "Add", payload: { id, suffix } } as const
    return inbox.reschedule(name, id, { at: nowMs + delayMs, message })
  })
export const stateOf = (name: string, id: string) => Effect.map(inbox.status(name, id), ({ state }) => state)
export const sendAll = (name: string, ids: ReadonlyArray<string>, delayMs = 0) =>
  Effect.forEach(ids, (id) => send(name, id, delayMs))

export const states = Effect.map(
  Stream.runCollect(States.stream(good.Billing, good.Account)),
  (all) => new Map(all.map(({ name, state }) => [name, state]))
)
export const handledBy = (name: string) => Effect.map(states, (all) => all.get(name) ?? [])
export const allHandled = Effect.map(states, (all) => [...all.values()].flat().sort())
export const deadLetters = Effect.map(
  Stream.runCollect(inbox.deadLetters),
  (letters) => letters.map(({ id, reason }) => `${id} ${reason}`).sort()
)
export const inboxNames = Registry.Registry.use(({ stored }) =>
  Stream.runCollect(Stream.map(stored!.all("inbox/Billing/Account"), ({ name }) => name))
)

export interface ClusterOptions {
  readonly backend?: Backend
  readonly seed?: number
  readonly hosts?: ReadonlyArray<string>
}

export const openCluster = async (
  first: Program = good,
  { backend = "strict", hosts = ["a", "b"], seed = 1 }: ClusterOptions = {}
) => {
  const programs = new Map<string, Program>([["web", {
    layer: Layer.merge(good.Billing.layerClient, inbox.layerClient)
  }]])
  const logs: Array<Simulation.Machine["warnings"]> = []
  const { form, pass, run, world } = makeWorld<Services, unknown>({
    seed,
    promises: false,
    silenceTimeoutMs: 12_000,
    node: (id, seeds, machine, stores) => {
      const program = programs.get(id) ?? first
      logs.push(machine.warnings)
      const node = backendOf(backend, id, seeds, stores)
      return Layer.provideMerge(program.layer, Layer.provideMerge(node, stores.layer)) as never
    }
  })
  const get = <A>(effect: Effect.Effect<A, unknown, Services>, id = "web"): Promise<A> => run(id, effect)
  const start = (id: string): Promise<void> => {
    const node = world.start(id, [...hosts, "web"].filter((other) => other !== id))
    return pass(60_000, () => node.services !== undefined)
  }
  /** Replaces hosts one at a time. */
  const deploy = async (next: Program, ids: ReadonlyArray<string> = hosts): Promise<void> => {
    for (const id of ids) {
      const leaving = world.leave(id)
      await pass(120_000, () => leaving?.exit !== undefined)
      world.crash(id)
      programs.set(id, next)
      await start(id)
      await pass(3000)
    }
  }
  /** Fails unless the effect returns the expected value within the time limit. */
  const until = async <A>(
    effect: Effect.Effect<A, unknown, Services>,
    expected: A,
    limitMs = 30_000
  ): Promise<void> => {
    const endMs = world.timeline.nowMs + limitMs
    const attempt = Effect.catch(effect, Effect.succeed)
    while (world.timeline.nowMs < endMs && !isDeepStrictEqual(await get(attempt), expected)) await pass(limitMs / 200)
    assert.deepStrictEqual(await get(effect), expected)
  }
  const setClocksAhead = (ms: number): void => world.running.forEach(({ machine }) => machine.jump(ms))
  await form([...hosts, "web"])
  return { world, pass, get, start, deploy, until, setClocksAhead, log: () => logs.flat().join("\n") }
}
