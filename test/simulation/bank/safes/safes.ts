/**
 * In most runs of the bank, half of the requests go to _safes_. Safes are durable processes that accept _puts_
 * with idempotency keys, can be deleted and registered again, and use every feature of a name. They are deleted after
 * the audits. `plan.ts` lists their features.
 *
 * This module passes the script's orders to the clients, audits the safes, and deletes them.
 */
import { Cause, Effect, Exit, Schedule } from "effect"
import type { Simulation } from "@sworm/sworm/testing"
import { AUDIT_MS } from "../client.ts"
import type { World } from "../nodes.ts"
import { writesOf } from "../writes.ts"
import { type Client, clientOf } from "./client.ts"
import type { Order, SafeOperation, SafeSetup } from "./plan.ts"
import { safesOn, type Services } from "./process.ts"
import { Records, type SafeRecord } from "./records.ts"
import { Rows } from "./rows.ts"

/** The time in which the data of an ended name has to leave the store. */
const ERASE_MS = 75_000

export class Safes {
  readonly records = new Records()
  readonly #rows = new Rows(this.records)
  readonly #setup: SafeSetup
  readonly #world: World
  readonly #restart: (nodes: ReadonlyArray<string>) => void
  readonly #services = new Map<string, Services>()
  #tear: Extract<Order, { _tag: "Tear" }> & { readonly node: string; readonly safe: string } | undefined
  #lastId = 0

  constructor(setup: SafeSetup, world: World, restart: (nodes: ReadonlyArray<string>) => void) {
    this.#setup = setup
    this.#world = world
    this.#restart = (nodes) => void world.timeline.at(this.#nowMs, () => restart(nodes))
    world.stores.observe((arrival) => this.#onArrival(arrival))
  }

  layerOn(machine: Simulation.Machine): ReturnType<typeof safesOn> {
    return safesOn(this.#setup, this.records, machine, (services) => this.#services.set(machine.id, services))
  }

  /** Begins an operation on a node, if that runs. */
  ask(node: string, { order, safe }: SafeOperation): void {
    if (order._tag === "Tear") return void (this.#tear = { ...order, node, safe })
    const { trace } = this.#world
    const [record, label] = [this.records.of(safe), `${node}: safe ${safe}: ${JSON.stringify(order)}`]
    const run = this.#world.nodes.get(node)
    const request = Effect.map(
      Effect.exit(Effect.suspend(() => this.#clientOf(node, record).perform(order))),
      (exit) => {
        trace.note(this.#nowMs, `${label} ${Exit.isSuccess(exit) ? "succeeds" : "fails"}`)
        if (Exit.isSuccess(exit)) return
        const error = `${Cause.squash(exit.cause)}`
        trace.remark(this.#nowMs, `  ${error}`)
        if (Cause.hasDies(exit.cause) && run?.leaving === undefined) record.failures.push(`defect: ${label}: ${error}`)
      }
    )
    if (this.#world.run(node, request) !== undefined) trace.note(this.#nowMs, label)
  }

  calm(): void {
    this.#tear = undefined
  }

  async audit(node: string, when: string): Promise<void> {
    await this.#forEach(node, "stuck", `fails its audit ${when}`, (client) => client.audit(when))
  }

  /** Repeats puts, ends all safes, and waits until the store has nothing of them. */
  async finish(node: string): Promise<void> {
    await this.#forEach(node, "stuck", "takes no repeated put", (client) => client.repeat)
    await this.audit(node, "after its puts were repeated")
    const ended = await this.#forEach(node, "immortal", "doesn't end", (client) => client.close)
    const untilMs = this.#nowMs + ERASE_MS
    const isErased = (safe: SafeRecord): boolean => this.#rows.remnantsOf(safe).length === 0
    while (this.#nowMs < untilMs && !ended.every(isErased)) await this.#world.timeline.pass(this.#nowMs + 500)
    for (const safe of ended) safe.remnants = this.#rows.remnantsOf(safe)
  }

  get #nowMs(): number {
    return this.#world.timeline.nowMs
  }

  /** Tries something for `AUDIT_MS` with each safe that has had no failure. Returns those with which it succeeds. */
  async #forEach(
    node: string,
    kind: string,
    what: string,
    use: (client: Client) => Effect.Effect<unknown, unknown>
  ): Promise<ReadonlyArray<SafeRecord>> {
    const untilMs = this.#nowMs + AUDIT_MS
    const patiently = { while: () => this.#nowMs < untilMs, schedule: Schedule.spaced("2 seconds") }
    const safes = [...this.records.safes.values()].filter(({ failures }) => failures.length === 0)
    const all = safes.map((safe) =>
      this.#world.run(node, Effect.retry(Effect.suspend(() => use(this.#clientOf(node, safe))), patiently))
    )
    await this.#world.timeline.pass(
      untilMs + AUDIT_MS,
      () => all.every((one) => one === undefined || one.exit !== undefined)
    )
    for (const [at, { failures, name }] of safes.entries()) {
      const exit = all[at]?.exit ?? Exit.fail("the node or its call hangs")
      if (Exit.isFailure(exit)) failures.push(`${kind}: safe ${name} ${what}: ${Cause.squash(exit.cause)}`)
    }
    return safes.filter(({ failures }) => failures.length === 0)
  }

  #clientOf(node: string, record: SafeRecord): Client {
    return clientOf(record, this.#services.get(node)!, {
      setup: this.#setup,
      node,
      nowMs: () => this.#nowMs,
      nextId: () => ++this.#lastId,
      note: (text) => this.#world.trace.note(this.#nowMs, `${node}: safe ${record.name}: ${text}`),
      restart: Effect.sync(() => this.#restart([node]))
    })
  }

  #onArrival(arrival: Simulation.StoreArrival): void {
    const { node } = arrival
    for (const write of writesOf(arrival)) {
      const [before, row] = this.#rows.onWrite(write, node, this.#nowMs)
      const tear = this.#tear
      if (tear?.node !== node || row?.safe.name !== tear.safe || !row.isPart) continue
      if (tear.replaces && (before?.node ?? node) === node) continue
      this.#tear = undefined
      this.#restart(tear.kills)
    }
  }
}
