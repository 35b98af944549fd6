import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { swormOf, withTarget } from "../../../adapters/cli/options.ts"
import { awaitReady } from "../../../adapters/cli/readiness.ts"
import { scriptedNode } from "./scriptedNode.ts"

const [cart, user] = [{ name: "a", type: "Cart" }, { name: "b", type: "User" }]

it("`stored` requests pages until it has enough matches", async () => {
  const { requests, run } = await scriptedNode({ names: [cart, user], next: "b" }, { names: [cart], next: "c" })
  expect((await run("stored Shop --type Cart --limit 2")).json).toEqual({ names: [cart, cart], next: "c" })
  expect(requests).toMatchObject([{ limit: "2" }, { limit: "1", after: "b" }])
})

it("`stored --count` adds up all pages, including those of a node that doesn't count", async () => {
  const { run } = await scriptedNode({ names: [cart, user], next: "b" }, { names: [], count: 7 })
  expect((await run("stored Shop --type Cart --count --limit 1")).json).toEqual({ count: 8 })
})

const letters = ["Crashed", "OutcomeUnknown", "Crashed"].map((reason, id) =>
  JSON.stringify({ name: "a", id: `m${id}`, reason, sinceMs: 0, tag: "Pay", detail: "" })
).join("\n")

it("`inboxes` reports more dead letters only if they exceed the limit", async () => {
  const { run } = await scriptedNode(letters, letters)
  expect((await run("inboxes S/T --limit 2")).json).toMatchObject({ deadLetters: [{}, {}], hasMore: true })
  expect((await run("inboxes S/T --limit 3")).json).toMatchObject({ hasMore: false })
})

it("`retry --all` skips unknown outcomes, and counts only the letters that still existed", async () => {
  const { requests, run } = await scriptedNode(letters, { done: true }, { done: false })
  expect((await run("retry S/T --all")).json).toMatchObject({ count: 1, skipped: 1 })
  expect(requests.slice(1)).toMatchObject([{ id: "m0" }, { id: "m2" }])
})

it.each(["retry S/T", "discard S/T a m0 --all", "inboxes S/T --limit 0", "stored S --metadata {"])(
  "`%s` is a usage error, and sends no request",
  async (command) => {
    const { requests, run } = await scriptedNode()
    expect([(await run(command)).code, requests]).toEqual([2, []])
  }
)

it("`projection rebuild` needs an unambiguous name, and keeps unknown rows by default", async () => {
  const all = ["A", "B"].map((type) => ({ sworm: "S", type, name: "report" }))
  const { requests, run } = await scriptedNode(all, all, {})
  expect(await run("projection rebuild report")).toMatchObject({
    code: 1,
    err: expect.stringContaining("S/A/report, S/B/report")
  })
  await run("projection rebuild S/B/report")
  expect(requests.at(-1)).toEqual({ path: "/rebuild", ...all[1], deleteUnknown: false })
})

it.each([
  ["one sworm selects that sworm", ["not registered", "running"], /^B$/],
  ["two sworms is ambiguous", ["running", "running"], /A and B/],
  ["no sworm is an error", ["not registered", "not registered"], /not registered/]
])("A name that is in %s", async (_, statuses, result) => {
  const { address } = await scriptedNode([{ sworm: "A" }, { sworm: "B" }], ...statuses.map((status) => ({ status })))
  const find = withTarget({ url: address, token: Option.some("t"), json: false })(swormOf(Option.none(), "a"))
  expect(await Effect.runPromise(find).catch(String)).toMatch(result)
})

it("A node that responds to /ready with an error is not ready, whatever it has logged", async () => {
  const { address, requests } = await scriptedNode(503, 200)
  await Effect.runPromise(awaitReady({ listen: address, shownAt: address }, () => -Infinity))
  expect(requests).toEqual([{ path: "/ready" }, { path: "/ready" }])
})
