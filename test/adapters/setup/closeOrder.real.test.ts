// `node.close()` keeps the order of the program's finalizers, while calls work until the web servers have drained.
import { expect, it } from "@effect/vitest"
import { Effect, Latch, Layer } from "effect"
import { HttpEffect, HttpRouter, HttpServer } from "effect/http"
import { onTestFinished } from "vitest"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { Account, Bank, Live } from "./bank.ts"

const serverOf = (respond: () => Promise<unknown>) =>
  HttpRouter.serve(
    HttpRouter.add("*", "/*", HttpEffect.fromWebHandler(async () => new Response(String(await respond())))),
    { disableLogger: true, disableListenLog: true }
  ).pipe(Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })))

const onClose = (finalizer: () => Promise<unknown>): Layer.Layer<never> =>
  Layer.effectDiscard(Effect.addFinalizer(() => Effect.promise(finalizer)))

const start = async <E>(program: Layer.Layer<Bank | HttpServer.HttpServer, E, Layer.Services<typeof Live>>) => {
  const node = await Setup.start(program, { database: ":memory:" })
  onTestFinished(node.close)
  const url = await node.run(HttpServer.addressFormattedWith(Effect.succeed))
  return {
    node,
    get: (): Promise<string> => fetch(url).then((response) => response.text(), () => "refused"),
    deposit: (): Promise<number> => node.sworm(Bank).ensure(Account, "ada", {}).Deposit({ cents: 1 })
  }
}

it("The server still works while later layers close, for example to deregister it", async () => {
  const responses: Array<string> = []
  const Registration = onClose(async (): Promise<unknown> => responses.push(await get()))
  const Server = serverOf((): Promise<number> => deposit())
  const { deposit, get, node } = await start(Registration.pipe(Layer.provideMerge(Server), Layer.provideMerge(Live)))
  await node.run(Layer.build(Layer.fresh(Registration)))
  await node.close()
  expect(responses).toEqual(["1", "2"])
  await expect(deposit()).rejects.toThrow("this node is closed")
})

it.for(["before", "beside", "after"] as const)("A sworm that is built %s the server outlasts it", async (order) => {
  const Server = serverOf(async (): Promise<number> => {
    void node.close()
    await expect.poll(() => fetch(`${url}/ready`).then(() => true, () => false)).toBe(false)
    return await deposit()
  })
  const programs = {
    before: Layer.provideMerge(Server, Live),
    beside: Layer.merge(Server, Live),
    after: Layer.provideMerge(Live, Server)
  }
  const { deposit, get, node } = await start(programs[order])
  const url = await node.run(HttpServer.addressFormattedWith(Effect.succeed))
  expect(await get()).toBe("1")
})

it("Running calls finish before any finalizer, and later calls keep their resources", async () => {
  const events: Array<string> = []
  const note = (event: string): Effect.Effect<unknown> => Effect.sync(() => events.push(event))
  const useResource = Effect.andThen(Effect.acquireRelease(note("acquired"), () => note("released")), note("used"))
  const { node } = await start(Layer.provideMerge(serverOf(() => Promise.resolve()), Live))
  await node.run(Layer.build(onClose((): Promise<unknown> => node.run(useResource))))
  const latch = Latch.makeUnsafe()
  const results = [node.run(Effect.andThen(latch.await, note("finished"))), node.close()]
  await node.run(latch.open)
  await Promise.all(results)
  expect(events).toEqual(["finished", "acquired", "used", "released"])
})
