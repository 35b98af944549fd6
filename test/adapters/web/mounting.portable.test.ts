// `web.fetch` names the mistakes in how a framework mounts it, and drains before its node rejects calls.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { onTestFinished, vi } from "vitest"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { KNOWS_USER_PARAMETER } from "../../../adapters/remote/frames.ts"
import { Account, Bank, Live } from "../setup/bank.ts"

const mount = async (others: Layer.Layer<never, never, HttpRouter.HttpRouter> = Layer.empty) => {
  const logs: Array<string> = []
  const Log = Logger.layer([Logger.make(({ message }) => logs.push(String(message)))])
  const node = await Setup.start(Layer.provideMerge(Live, Log), { database: ":memory:" })
  onTestFinished(node.close)
  await node.sworm(Bank).register("ada", Account, {})
  const Routes = Web.layer(Bank, Remote.expose(Account, ["Deposit"]), {
    path: "/bank",
    allow: () => Effect.succeed(true)
  })
  return { logs, node, web: await node.run(Web.handlers(Layer.merge(Routes, others))) }
}

const post = (path: string, body = '{"cents":1}'): Request =>
  new Request(`http://localhost${path}`, { method: "POST", headers: { "content-type": "application/json" }, body })

describe("a body that was already read", () => {
  it("is reported by each route that needs it, and is not confused with a large body", async () => {
    const { logs, web } = await mount(HttpRouter.add("POST", "/ping", HttpServerResponse.empty()))
    const fetchUsed = (request: Request) => request.text().then(() => web.fetch(request))
    expect((await fetchUsed(post("/ping"))).status).toBe(204)
    expect((await web.fetch(post("/bank", " ".repeat(100_000)))).status).toBe(413)
    expect(logs.join()).not.toContain("already read")
    for (const path of ["/bank", "/bank/ada/Deposit"]) {
      const response = await fetchUsed(post(path))
      expect([response.status, await response.text()]).toEqual([500, expect.stringContaining("already read")])
    }
    await vi.waitUntil(() => logs.join().includes("already read"))
  })

  it("is still available if an Effect middleware has read it", async () => {
    const read = HttpServerRequest.HttpServerRequest.use((request) => Effect.orDie(request.arrayBuffer))
    const { web } = await mount(HttpRouter.middleware((app) => Effect.andThen(read, app), { global: true }))
    expect(await (await web.fetch(post("/bank/ada/Deposit"))).json()).toBe(1)
  })
})

it("A middleware sees the cookies of a WebSocket only if its client has a user", async () => {
  const cookies: Array<string | undefined> = []
  const login = HttpRouter.middleware((app) =>
    HttpServerRequest.HttpServerRequest.use((request) => {
      cookies.push(request.cookies["user"])
      const rewritten = request.modify({ url: request.url.replace("/renamed", "/bank") })
      return Effect.provideService(app, HttpServerRequest.HttpServerRequest, rewritten)
    }), { global: true })
  const { web } = await mount(login)
  const statusOf = async (path: string): Promise<number> => {
    const request = new Request(`http://localhost${path}`, { headers: { upgrade: "websocket", cookie: "user=ada" } })
    return (await web.fetch(request, { upgrade: () => true })).status
  }
  const statuses = []
  for (const path of ["/bank", `/bank?${KNOWS_USER_PARAMETER}`, "/own/bank", "/renamed"]) {
    statuses.push(await statusOf(path))
  }
  expect([cookies, statuses]).toEqual([[undefined, "ada", "ada", "ada"], [200, 200, 404, 403]])
})

it.for(
  [
    ["gets no more handshakes", false],
    ["keeps its WebSockets if an earlier one has opened", true]
  ] as const
)("A Bun server whose socket never opens %s", async ([, hasOpened]) => {
  const { logs, web } = await mount()
  const upgrades: Array<object> = []
  const server = { upgrade: (_: Request, options: object) => upgrades.push(options) > 0 }
  const handshake = () => web.fetch(new Request("http://localhost/bank", { headers: { upgrade: "websocket" } }), server)
  if (hasOpened) {
    await handshake()
    const socket = { ...upgrades[0], readyState: 1, close: () => {} }
    web.websocket.open(socket)
    web.websocket.close(socket, 1000, "")
  }
  vi.useFakeTimers({ toFake: ["setTimeout"] })
  onTestFinished(() => void vi.useRealTimers())
  for (const status of [200, hasOpened ? 200 : 426]) {
    expect((await handshake()).status).toBe(status)
    await vi.advanceTimersByTimeAsync(11_000)
  }
  expect(logs.join().includes("websocket: web.websocket")).toBe(!hasOpened)
})

it("A request in flight can call the closing node, and later requests lose their connection", async () => {
  let closed: Promise<void> | undefined
  const deposit = (): Promise<number> => node.sworm(Bank).client(Account, "ada").Deposit({ cents: 1 })
  const route = Effect.promise(async (): Promise<number> => {
    closed = node.close()
    return await deposit()
  })
  const { node, web } = await mount(HttpRouter.add("POST", "/", Effect.map(route, HttpServerResponse.jsonUnsafe)))
  expect(await (await web.fetch(post("/"))).text()).toBe("1")
  await closed
  await expect(deposit()).rejects.toMatchObject({ reason: "Stopped" })
  const { headers, status } = await web.fetch(post("/"))
  expect([status, headers.get("connection")]).toEqual([503, "close"])
})
