// Nightly only.
// The fleet on PostgreSQL, with a node on each runtime. Devices report and a rollout runs while one node is killed and all are
// replaced. SWORM_DEVICES sets another number of devices.
import { Array, Effect, Stream } from "effect"
import process from "node:process"
import { setTimeout as sleep } from "node:timers/promises"
import { expect } from "vitest"
import { States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Device, recount, SITES } from "../../examples/fleet/devices.ts"
import { history, Twin, Twins } from "../../examples/fleet/model.ts"
import { findRuntime, type RuntimeName, runtimeNames } from "../../scripts/runtimes.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { needing, onNode } from "../support/needs.ts"
import { freePort, Server } from "./server.ts"

const DEVICES = Number(process.env["SWORM_DEVICES"] ?? 2000)
/** The fleet reports 40 times a second, which leaves a small machine time for takeovers. */
const PERIOD_MS = 25 * DEVICES
const PATIENTLY = { timeout: 300_000, interval: 1000 }

class FleetNode {
  readonly address: string
  readonly #spawn: () => Server
  server: Server | undefined

  constructor(runtime: RuntimeName, port: number, database: string) {
    class OnRuntime extends Server {
      static override readonly runtime = runtime
    }
    this.address = `127.0.0.1:${port}`
    this.#spawn = () => new OnRuntime({ DATABASE_URL: database, HTTP_LISTEN: this.address }, "fleet/node.ts")
  }

  async start(): Promise<void> {
    this.server = this.#spawn()
    await this.server.says(/Listening on/)
  }

  /** Repeats a request until it succeeds. */
  async ask(method: string, path: string, body?: object): Promise<unknown> {
    let answer: unknown
    await expect.poll(async () => {
      const response = await fetch(`http://${this.address}${path}`, {
        method,
        body: body ? JSON.stringify(body) : null
      })
      answer = await response.json()
      return response.ok || answer
    }, PATIENTLY).toBe(true)
    return answer
  }
}

const drill = async (nodes: ReadonlyArray<FleetNode>, devices: ReadonlyArray<Device>): Promise<void> => {
  await Promise.all(nodes.map((node) => node.start()))
  const [office, victim] = [nodes[0]!, nodes[2]!]
  for (const batch of Array.chunksOf(devices, 25)) {
    await Promise.all(batch.map(({ id, site }) => office.ask("PUT", `/devices/${id}`, { site })))
  }

  let isReporting = true
  const reporting = devices.map(async (device, at) => {
    await sleep(PERIOD_MS * at / DEVICES)
    void device.connect(nodes.map(({ address }) => address), PERIOD_MS / 4)
    while (isReporting) {
      await device.report()
      for (let ms = 0; ms < PERIOD_MS && isReporting; ms += 1000) await sleep(1000)
    }
  })
  const stored = (): number => devices.reduce((sum, { readings }) => sum + readings.length, 0)
  const afterReadings = (more: number) => expect.poll(stored, PATIENTLY).toBeGreaterThan(stored() + more)

  const rollout = await office.ask("POST", "/rollouts", { firmware: 2 })
  await afterReadings(DEVICES)
  await victim.server!.stop("SIGKILL")
  await afterReadings(DEVICES / 4)
  await victim.start()
  for (const node of nodes) {
    await afterReadings(DEVICES / 4)
    expect(await node.server!.stop(), node.server!.output).toBe(0)
    await node.start()
  }

  const called = devices.slice(0, 20)
  for (const { id } of called) await office.ask("POST", `/devices/${id}/commands`, { id: "1", action: "blink" })
  await expect.poll(() => called.every(({ actions }) => actions.has("1")), PATIENTLY).toBe(true)
  // The rollout calls one device after another, so its duration depends on the machine. Only a standstill is a failure.
  const upgraded = (): number => devices.filter(({ firmware }) => firmware === 2).length
  while (upgraded() < DEVICES) await expect.poll(upgraded, PATIENTLY).toBeGreaterThan(upgraded())
  await expect.poll(() => office.ask("GET", `/rollouts/${rollout}`), PATIENTLY)
    .toMatchObject({ value: { exit: { _tag: "Success" } } })
  isReporting = false
  await Promise.all(reporting)

  for (const [node, site] of Array.cartesian(nodes, SITES)) {
    const own = devices.filter((device) => device.site === site)
    await expect.poll(() => node.ask("GET", `/sites/${site}`), PATIENTLY).toEqual({
      devices: own.length,
      online: own.length,
      lowBattery: own.filter(({ battery }) => battery < 20).map(({ id }) => id).sort(),
      totals: recount(devices, site)
    })
  }
}

const checkTwins = Effect.fnUntraced(function* (devices: ReadonlyArray<Device>) {
  const twins = yield* Stream.runCollect(States.stream(Twins, Twin))
  expect(Object.fromEntries(twins.map(({ name, state }) => [name, [state.readings, state.firmware]])))
    .toEqual(Object.fromEntries(devices.map(({ id, readings }) => [id, [readings.length, 2]])))
  for (const { id, readings } of devices) {
    const entries = yield* Stream.runCollect(States.entries(Twins, history, id))
    expect(entries.map(({ value }) => value), id).toEqual(readings.slice(-7))
  }
})

const withAllRuntimes = { isMet: runtimeNames.every(findRuntime), otherwise: "needs Node, Deno and Bun" }

needing(withPostgres, onNode, withAllRuntimes).live(
  "the fleet's totals are exact after a kill and a rolling deploy",
  Effect.fnUntraced(function* () {
    const { url: database } = yield* startServer()
    const port = yield* Effect.promise(() => freePort(1, 2))
    const nodes = runtimeNames.map((runtime, at) => new FleetNode(runtime, port + at, database))
    const devices = Array.makeBy(DEVICES, (serial) => new Device(serial))
    const stopAll = Effect.promise(() => {
      for (const device of devices) device.switchOff()
      return Promise.all(nodes.map(({ server }) => server?.stop("SIGKILL")))
    })
    yield* Effect.ensuring(Effect.promise(() => drill(nodes, devices)), stopAll)
    yield* Effect.provide(checkTwins(devices), Setup.layerStore({ database }))
  }),
  1_200_000
)
