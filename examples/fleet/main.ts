/**
 * Fifty thermometers and one node, on a temporary SQLite file:
 *
 *     node examples/fleet/main.ts
 */
import { Array, Effect, Equal, Layer, Schedule } from "effect"
import { HttpServer } from "effect/http"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Index } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { provision, serve } from "./app.ts"
import { Device, recount, SITES } from "./devices.ts"
import { BUDGET, byFirmware, Twin, Twins } from "./model.ts"
import { Rollout } from "./rollout.ts"
import { overviewOf } from "./site.ts"

const devices = Array.makeBy(50, (serial) => new Device(serial))
const [first] = devices
const anHourPasses = Effect.promise(() => Promise.all(devices.map((device) => device.report())))

const waitFor = <A, E, R>(look: Effect.Effect<A, E, R>, until: (found: A) => boolean) =>
  Effect.timeout(Effect.repeat(look, { until, schedule: Schedule.spaced("1 second") }), "1 minute")

const story = Effect.gen(function* () {
  const twins = yield* Twins
  const gateway = new URL(HttpServer.formatAddress((yield* HttpServer.HttpServer).address)).host
  for (const device of devices) {
    yield* provision(device.name, device.site.split("/")[1]!)
    void device.connect([gateway])
    yield* Effect.addFinalizer(() => Effect.sync(() => device.switchOff()))
  }

  for (let hour = 0; hour < 10; hour++) yield* anHourPasses
  const oslo = yield* overviewOf(first.site)
  console.log(`Oslo has ${oslo.online} of ${oslo.devices} devices online. Low battery: ${oslo.lowBattery.join(", ")}.`)

  const twin = twins.client(Twin, first.name)
  console.log(
    `The last six hours of ${first.name}: ${(yield* twin.History()).map(({ tenths }) => tenths / 10).join(" ")}`
  )
  console.log(`The reply to a command: ${yield* twin.Command({ id: "find-it", action: "blink" })}.`)

  yield* Rollout.execute({ firmware: 2 }, { discard: true })
  const outdated = Index.count(Twins, byFirmware, { before: 2 })
  yield* waitFor(Effect.andThen(anHourPasses, outdated), (count) => count === 0)
  yield* Rollout.execute({ firmware: 2 }) // the same key, so this waits for the running rollout
  console.log(`Firmware 2 has reached ${yield* Index.count(Twins, byFirmware, { prefix: [2] })} devices.`)

  yield* twins.unregister(first.name)
  console.log(`Without ${first.name}, Oslo has ${(yield* overviewOf(first.site)).devices} devices.`)

  const neighbour = devices[SITES.length]!
  yield* waitFor(
    Effect.sync(() => neighbour.readingsPerHour),
    (share) => share === Math.floor(BUDGET / (oslo.devices - 1))
  )
  console.log(`Each of them may now send ${neighbour.readingsPerHour} readings an hour.`)

  for (const site of SITES) {
    yield* waitFor(overviewOf(site), ({ totals }) => Equal.equals(totals, recount(devices, site)))
  }
  console.log("The totals of all sites equal what the devices have counted.")
})

const folder = mkdtempSync(join(tmpdir(), "fleet-"))
const App = Layer.provide(serve("127.0.0.1:0"), Setup.layer({ database: join(folder, "fleet.db") }))
await Effect.runPromise(Effect.provide(Effect.scoped(story), App)).finally(() => rmSync(folder, { recursive: true }))
