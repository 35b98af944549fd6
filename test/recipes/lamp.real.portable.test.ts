// Nightly only.
// Runs the lamp of examples/device/README.md against a device.
import { Layer } from "effect"
import { once } from "node:events"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { expect, it, onTestFinished } from "vitest"
import * as Setup from "@sworm/sworm/setup"
import { importListing } from "./listings.ts"

const { Lamp, LampLayer, Lamps } = await importListing("examples/device/README.md", "const Lamp =")

interface Client {
  ensure(type: unknown, name: string, args: object): { Toggle(): Promise<void> }
}

it("A lamp reconnects after its device has sent data and disconnected, and the next toggle arrives", async () => {
  const device = createServer().listen(0, "127.0.0.1")
  onTestFinished(() => void device.close())
  await once(device, "listening")
  const { port } = device.address() as AddressInfo
  const node = await Setup.start(Layer.provide(Lamps.layer, LampLayer) as Layer.Layer<never>, { database: ":memory:" })
  onTestFinished(() => node.close())
  const lamp = (node.sworm(Lamps as never) as unknown as Client).ensure(Lamp, "hall", { port })
  const accept = async (): Promise<Socket> => (await once(device, "connection"))[0]

  const [first] = await Promise.all([accept(), lamp.Toggle()])
  first.resume().end("ok")
  const second = await accept()
  const [[data]] = await Promise.all([once(second, "data"), lamp.Toggle()])
  expect(String(data)).toBe("toggle")
})
