/**
 * Measures `examples/fleet` on three nodes with PostgreSQL: `node bench/fleet.ts [DEVICES] [RUNTIME]`. The memory of a socket is
 * the growth of the nodes' resident memory when the devices connect. A device is reachable once it has replied to a command.
 */
import { Array, Effect } from "effect"
import { execFileSync } from "node:child_process"
import process from "node:process"
import { Device } from "../examples/fleet/devices.ts"
import type { RuntimeName } from "../scripts/runtimes.ts"
import { commandAll, type FleetNode, provisionAll, startFleet } from "../test/examples/fleetNodes.ts"

const devices = Array.makeBy(Number(process.argv[2] ?? 2000), (serial) => new Device(serial))
const runtime = (process.argv[3] ?? "node") as RuntimeName

const residentKbOf = (nodes: ReadonlyArray<FleetNode>): number =>
  execFileSync("ps", ["-o", "rss=", "-p", nodes.map(({ server }) => server!.pid).join()], { encoding: "utf8" })
    .trim().split(/\s+/).reduce((sum, kb) => sum + Number(kb), 0)

const secondsOf = async (run: () => Promise<unknown>): Promise<number> => {
  const beganMs = performance.now()
  await run()
  return Math.round((performance.now() - beganMs) / 100) / 10
}

const measure = async (nodes: ReadonlyArray<FleetNode>): Promise<object> => {
  const [office, victim] = [nodes[0]!, nodes[2]!]
  await provisionAll(office, devices)
  const beforeKb = residentKbOf(nodes)
  for (const device of devices) void device.connect(nodes.map(({ address }) => address))
  await commandAll(office, devices, "connect")
  const kbPerSocket = Math.round((residentKbOf(nodes) - beforeKb) / devices.length)
  const commandAllSeconds = await secondsOf(() => commandAll(office, devices, "healthy"))
  const afterKillSeconds = await secondsOf(() =>
    victim.server!.stop("SIGKILL").then(() => commandAll(office, devices, "after the kill"))
  )
  return { devices: devices.length, runtime, kbPerSocket, commandAllSeconds, afterKillSeconds }
}

const figures = Effect.flatMap(
  startFleet([runtime, runtime, runtime], devices),
  ({ nodes }) => Effect.promise(() => measure(nodes))
)
console.log(JSON.stringify(await Effect.runPromise(Effect.scoped(figures))))
