// The events and the limits of `/view`, with a stand-in for the process.
import { expect, it } from "@effect/vitest"
import { Layer, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { onTestFinished } from "vitest"
import { viewRoutes } from "../../../adapters/observe/views.ts"
import { Dispatch } from "../../../src/Dispatch.ts"
import { Membership } from "../../../src/Membership.ts"
import { internalsKey } from "../../../src/services/inspection/nodeInternals.ts"
import { stub } from "../../support/stubs.ts"

const readEvents = async (frames: Stream.Stream<object, Error>): Promise<Array<string>> => {
  const routes = Layer.provide(viewRoutes, [
    Layer.succeed(Membership)({ [internalsKey]: { view: () => ({}) } } as never),
    Layer.succeed(Dispatch)(stub({ follow: () => ({ frames }) }))
  ])
  const { dispose, handler } = HttpRouter.toWebHandler(routes, { disableLogger: true })
  onTestFinished(dispose)
  const response = await handler(new Request("http://localhost/view?sworm=S&name=a&view=V"))
  return Array.from(
    (await response.text()).matchAll(/event: (\w+)\ndata: (.{1,20})/g),
    ([, kind, data]) => `${kind} ${data}`
  )
}

it("Patches become whole values, a repeated value is left out, and an error ends the stream", async () => {
  const add = (value: number) => ({ patch: [{ op: "add", path: "/-", value }] })
  const frames = Stream.concat(
    Stream.make({ all: 0 }, { all: 0 }, { all: [] }, add(1), add(2)),
    Stream.fail(new Error("gone"))
  )
  expect(await readEvents(frames)).toEqual(["value 0", "value []", "value [1]", "value [1,2]", 'end "gone"'])
})

it("A value of more than a million characters ends the stream", async () => {
  const frames = Stream.fromIterable([999_998, 999_999, 1].map((length) => ({ all: "x".repeat(length) })))
  expect((await readEvents(frames)).map((event) => event.slice(0, 10))).toEqual(['value "xxx', 'end "it is'])
})
