// `node.close()` drains a `Web.layerServer` whose app uses the node's promises.
import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpEffect, HttpRouter, HttpServer } from "effect/http"
import { onTestFinished } from "vitest"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { until } from "../../examples/server.ts"
import { Account, Bank, Cents, Live } from "./bank.ts"

const serve = async (app: (request: Request) => Promise<Response>) => {
  const Server = HttpRouter.serve(HttpRouter.add("*", "/*", HttpEffect.fromWebHandler(app))).pipe(
    Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 hour" }))
  )
  const node = await Setup.start(Layer.provideMerge(Server, Live), { database: ":memory:" })
  onTestFinished(node.close)
  await node.sworm(Bank).register("ada", Account, {})
  return { node, url: await node.run(HttpServer.addressFormattedWith(Effect.succeed)) }
}

it("Calls and mounted handlers work during the notice, and the handlers' streams end after it", async () => {
  const { node, url } = await serve((request): Promise<Response> => handler(request))
  const allow = () =>
    Effect.promise(async () => await node.sworm(Bank).client(Account, "ada").Deposit({ cents: 1 }) > 0)
  const Api = Remote.expose(Account, ["Deposit"], { views: [Cents] })
  const handler = await node.run(Web.fetchHandler(Web.layer(Bank, Api, { path: "/bank", allow })))
  await fetch(`${url}/ready`)
  const closed = node.close()
  expect((await fetch(`${url}/ready`)).status).toBe(503)
  const view = await fetch(`${url}/bank/ada/Cents`)
  expect([view.status, await view.text()]).toEqual([200, expect.stringContaining("this server leaves")])
  await closed
})

it("A response that polls a sworm doesn't hold up the drain, and a slow request can call the sworm until it responds", async () => {
  const { node, url } = await serve((request) => request.url.endsWith("/slow") ? respondSlowly() : streamDeposits())
  const deposit = () => node.sworm(Bank).client(Account, "ada").Deposit({ cents: 1 })
  let hasSlowRequest = false
  const readStream = async (): Promise<void> => {
    for await (const _ of node.sworm(Bank).follow(Cents, "ada")) continue
  }
  const respondSlowly = async (): Promise<Response> => {
    hasSlowRequest = true
    // The stream fails when the node's five seconds for streamed responses are over.
    await readStream().catch(() => {})
    // Calls would be rejected by now, if the node didn't wait for this response.
    await Effect.runPromise(Effect.sleep("1 second"))
    return new Response(await deposit().then(() => "deposited", String))
  }
  const streamDeposits = (): Promise<Response> => {
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
      await Effect.runPromise(Effect.sleep("50 millis"))
      await deposit().then(() => controller.enqueue(Uint8Array.of(46)), () => controller.close())
    }
    return Promise.resolve(new Response(new ReadableStream({ pull })))
  }
  const [polling, slow] = [await fetch(url), fetch(`${url}/slow`)]
  await until("the slow request", () => hasSlowRequest)
  await node.close()
  expect([await polling.text(), await (await slow).text()]).toEqual([expect.stringMatching(/^\.+$/), "deposited"])
})

it("A route that reads an endless stream doesn't hold up the drain", async () => {
  const values: Array<number> = []
  const { node, url } = await serve(async (): Promise<Response> => {
    try {
      for await (const cents of node.sworm(Bank).follow(Cents, "ada")) values.push(cents)
      return new Response("ended")
    } catch (error) {
      return new Response(String(error))
    }
  })
  const response = fetch(url)
  await until("the first value", () => values.length > 0)
  await node.close()
  expect(await (await response).text()).toContain("this node is closed")
})
