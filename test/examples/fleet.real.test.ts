// Nightly only.
// The fleet on PostgreSQL, with a node on each runtime. Devices report and a rollout runs while one node is killed, all are
// replaced, and one is cut off from the database. SWORM_DEVICES sets another number of devices.
import { Array, Effect, Stream } from "effect"
import process from "node:process"
import { setTimeout as sleep } from "node:timers/promises"
import { expect } from "vitest"
import { States } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Device, recount, SITES } from "../../examples/fleet/devices.ts"
import { history, Twin, Twins } from "../../examples/fleet/model.ts"
import { findRuntime, runtimeNames } from "../../scripts/runtimes.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing, onNode } from "../support/needs.ts"
import { commandAll, type FleetNode, provisionAll, startFleet } from "./fleetNodes.ts"

const DEVICES = Number(process.env["SWORM_DEVICES"] ?? 2000)
/** The fleet reports 40 times a second, which leaves a small machine time for takeovers. */
const PERIOD_MS = 25 * DEVICES
const PATIENTLY = { timeout: 300_000, interval: 1000 }

const drill = async (nodes: ReadonlyArray<FleetNode>, devices: ReadonlyArray<Device>): Promise<void> => {
  const [office, victim] = [nodes[0]!, nodes[2]!]
  await provisionAll(office, devices)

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

  await commandAll(office, devices, "before the cut")
  victim.cutOffFromDatabase()
  await victim.server!.says(/lost its lease/)
  const replies = await commandAll(office, devices, "during the cut")
  expect(replies).toEqual(devices.map(({ name }) => `${name} did during the cut`))
  expect(devices.filter(({ actions }) => actions.size !== 2)).toEqual([])
  victim.reconnectToDatabase()
  // The rollout calls one device after another, so its duration depends on the machine. Only a standstill is a failure.
  const upgraded = (): number => devices.filter(({ firmware }) => firmware === 2).length
  while (upgraded() < DEVICES) await expect.poll(upgraded, PATIENTLY).toBeGreaterThan(upgraded())
  await expect.poll(() => office.ask("GET", `/rollouts/${rollout}`), PATIENTLY)
    .toMatchObject({ value: { exit: { _tag: "Success" } } })
  isReporting = false
  await Promise.all(reporting)

  for (const [node, site] of Array.cartesian(nodes, SITES)) {
    const own = devices.filter((device) => device.site === site)
    await expect.poll(() => node.ask("GET", `/${site.replace("/", "/sites/")}`), PATIENTLY).toEqual({
      devices: own.length,
      online: own.length,
      lowBattery: own.filter(({ battery }) => battery < 20).map(({ name }) => name).sort(),
      totals: recount(devices, site)
    })
  }
}

const checkTwins = Effect.fnUntraced(function* (devices: ReadonlyArray<Device>) {
  const twins = yield* Stream.runCollect(States.stream(Twins, Twin))
  expect(Object.fromEntries(twins.map(({ name, state }) => [name, [state.readings, state.firmware]])))
    .toEqual(Object.fromEntries(devices.map(({ name, readings }) => [name, [readings.length, 2]])))
  for (const { name, readings } of devices) {
    const entries = yield* Stream.runCollect(States.entries(Twins, history, name))
    expect(entries.map(({ value }) => value), name).toEqual(readings.slice(-7))
  }
})

const withAllRuntimes = { isMet: runtimeNames.every(findRuntime), otherwise: "needs Node, Deno and Bun" }

needing(withPostgres, onNode, withAllRuntimes).live(
  "the fleet's totals are exact after a kill, a rolling deploy and a cut",
  Effect.fnUntraced(function* () {
    const devices = Array.makeBy(DEVICES, (serial) => new Device(serial))
    const { database, nodes } = yield* startFleet(runtimeNames, devices)
    yield* Effect.promise(() => drill(nodes, devices))
    yield* Effect.provide(checkTwins(devices), Setup.layerStore({ database }))
  }),
  1_200_000
)
