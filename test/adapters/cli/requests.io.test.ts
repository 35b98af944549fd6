import { expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { urlOf } from "../../../adapters/cli/httpClient.ts"
import { swormOf, withTarget } from "../../../adapters/cli/options.ts"
import { awaitReady } from "../../../adapters/cli/readiness.ts"
import { scriptedNode } from "./scriptedNode.ts"

const cart = { name: "a", type: "Cart" }

it("`stored` requests pages until it has enough matches", async () => {
  const { requests, run } = await scriptedNode({ names: [cart], next: "b" }, { names: [cart], next: "c" })
  expect((await run("stored Shop --type Cart --limit 2")).json).toEqual({ names: [cart, cart], next: "c" })
  expect(requests).toMatchObject([{ limit: "2" }, { limit: "1", after: "b" }])
})

it("`stored --count` adds up all pages", async () => {
  const { run } = await scriptedNode({ names: [], count: 1, next: "b" }, { names: [], count: 7 })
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

it.each([
  "retry S/T",
  "discard S/T a m0 --all",
  "inboxes S/T --limit 0",
  "stored S --metadata {",
  "stored S --limit=-1",
  "workflows W --limit 0",
  "workflows W 1 --after 0",
  "resume W",
  "interrupt W 1 --stuck",
  "call a Add { --sworm S"
])(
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

const executions = (...ids: Array<string>) => ids.map((id) => ({ id, status: "Stuck" }))

it("`workflows` fills its limit from short pages, and requests only what is missing", async () => {
  const { requests, run } = await scriptedNode(
    { executions: executions("a"), next: "b" },
    { executions: [], next: "c" },
    { executions: executions("d", "e"), next: "e" }
  )
  expect((await run("workflows W --status Stuck --after 0 --limit 3")).json)
    .toEqual({ executions: executions("a", "d", "e"), next: "e" })
  expect(requests).toMatchObject(
    [["0", "3"], ["b", "2"], ["c", "2"]].map(([after, limit]) => ({ after, limit, status: "Stuck" }))
  )
})

it.each([[3, 2], [9, 3]])("`workflows` reads %i steps page by page, unless they run out", async (count, pages) => {
  const page = (...names: Array<string>) => ({ count, reason: "", pending: [], steps: names.map((name) => ({ name })) })
  const { requests, run } = await scriptedNode(page("a", "b"), page("c"), page())
  expect((await run("workflows W 1")).json.steps).toEqual(page("a", "b", "c").steps)
  expect(requests).toMatchObject([{ from: "0" }, { from: "2" }, { from: "3" }].slice(0, pages))
})

it("`resume --stuck` resumes and counts the executions of all pages", async () => {
  const pages = [{ executions: executions("a"), next: "b" }, {}, { executions: executions("c") }, {}]
  const { requests, run } = await scriptedNode(...pages)
  expect((await run("resume W --stuck")).json).toEqual({ done: true, count: 2 })
  expect(requests).toMatchObject([{ status: "Stuck" }, { id: "a" }, { after: "b" }, { path: "/resume", id: "c" }])
})

it("`find` shares its limit among pages, sworms and sleeping processes", async () => {
  const named = (name: string, isAsleep?: true) => ({ name, isAsleep })
  const { requests, run } = await scriptedNode(
    [{ sworm: "A" }, { sworm: "B", isStored: true }, { sworm: "C" }],
    { names: [named("a1")], next: 7 },
    { names: [named("a2")] },
    { names: [named("b1")] },
    { names: [named("b1"), named("b2", true)], next: "b2" },
    { names: [named("b3", true), named("b4", true)], next: "b4" }
  )
  expect((await run("find x --limit 5")).json).toMatchObject(["a1", "a2", "b1", "b2", "b3"].map((name) => ({ name })))
  expect(requests.slice(1)).toMatchObject([
    { sworm: "A", from: "0", limit: "5" },
    { sworm: "A", from: "7", limit: "4" },
    { sworm: "B", from: "0", limit: "3" },
    { path: "/stored", prefix: "x" },
    { after: "b2" }
  ])
})

it.each([
  [[0], ""],
  [[1, 0], "1 process is asleep. To list sleeping processes, run: sworm stored S0\n"],
  [[2, 3], "5 processes are asleep. To list sleeping processes, run: sworm stored SWORM\n"],
  [[2, undefined], "More processes may be asleep. To list sleeping processes, run: sworm stored SWORM\n"]
])("`ls` adds up the sleeping processes %j in its hint", async (counts, hint) => {
  const { read } = await scriptedNode(
    counts.map((asleep, at) => ({ sworm: `S${at}`, names: 0, isStored: true, asleep }))
  )
  expect((await read("ls")).err).toBe(hint)
})

it("`members` marks nodes that are cordoned, or alive but still starting", async () => {
  const members = [{ synced: true }, { cordoned: true }, {}, { status: "dead" }]
  const { read } = await scriptedNode({
    members: members.map((member, id) => ({ id: `n${id}`, status: "alive", labels: {}, ...member }))
  })
  expect((await read("members")).lines.slice(1))
    .toEqual(["n0 alive", "n1 alive, cordoned", "n2 alive, starting", "n3 dead"])
})

it("`explain` says how many sends and senders it leaves out", async () => {
  const oldest = [{ ageMs: 2999, message: "Pay", name: "b", sworm: "S", why: "no receipt" }]
  const sends = { oldest, pending: 5, firstSenders: [{ name: "c", sworm: "S" }], senders: 1 }
  const { read } = await scriptedNode({ status: "passive", history: [], keptBy: [], sends })
  expect((await read("explain a --sworm S")).lines.slice(1)).toEqual([
    "status asleep",
    'send Pay to "b" of "S", for 2 s: no receipt',
    "send and 4 more",
    'sender "c" of "S"'
  ])
})

const asLines = (...lines: Array<object>): string => lines.map((line) => JSON.stringify(line)).join("\n")

const emptied = { moved: 3, left: 0, stays: [], duties: [] }
const withVote = (isPassing: boolean) => ({
  ...emptied,
  duties: [{ sworm: "S", kind: "vote", isPassing, detail: "why" }]
})

it("`drain` succeeds if no other node can take a duty, and names that duty", async () => {
  const { code, lines } = await (await scriptedNode(asLines(withVote(false)))).read("drain b")
  expect([code, lines[1]]).toEqual([0, 'The node keeps its vote in "S": why'])
})

it.each([
  [emptied, 0, /^$/],
  [{ ...emptied, left: 1, stays: [{ name: "a", detail: "no room" }] }, 1, /1 processes stay.*\n.*"a": no room/],
  [withVote(true), 1, /still rely on this one.*\n.*keeps its vote in "S": why/],
  [{ error: "no such node" }, 1, /no such node/]
])("`drain` shows its progress, and its last line %j decides the exit code", async (last, code, error) => {
  const { read, requests } = await scriptedNode(asLines({ moved: 1, left: 2 }, last))
  const ran = await read("drain b --seconds 1.5")
  expect([ran.code, ran.err, ran.lines[0]])
    .toEqual([code, expect.stringMatching(error), `[${"#".repeat(10)}${".".repeat(20)}] 1 moved, 2 left`])
  expect(requests).toEqual([{ path: "/drain", node: "b", seconds: 1.5 }])
})

it.each([
  [asLines({ name: "a", log: "l" }, { name: "a", collection: "c" }, { done: true }), 0, "1 states, 2 entries"],
  [asLines({ name: "b", unreadable: "damaged" }, { done: true }), 1, "1 of them can't be read"],
  [asLines({ error: "the store fails" }), 1, "not complete: the store fails"],
  [asLines({ name: "b" }), 1, "not complete: the node has ended it"],
  ['{"name":', 1, "not complete: it ends within a line"]
])("`export` succeeds only if it is complete and readable: %j", async (rest, code, message) => {
  const { read } = await scriptedNode(`{"name":"a"}\n${rest}`)
  expect(await read("export S")).toMatchObject({ code, err: expect.stringContaining(message) })
})

it("`projection ls` shows the most urgent note, and marks a backlog that wasn't counted to its end", async () => {
  const id = { sworm: "S", type: "T", name: "p" }
  const notes = [{ backlog: 999, waitsFor: "deploy" }, { backlog: 1000, waitsFor: "deploy", failure: "no table" }]
  const { read } = await scriptedNode(notes.map((note) => ({ ...id, status: "behind", lagMs: 1500, ...note })))
  expect((await read("projection ls")).lines.slice(1))
    .toEqual(["S/T/p behind: waits for the deploy 999 2 s", "S/T/p behind: no table 1000+ 2 s"])
})

it.each([
  ["localhost:4180", "http://localhost:4180/ready"],
  ["::1", "http://[::1]/ready"],
  ["HTTPS://localhost/sworm//?query", "https://localhost/sworm/ready"],
  ["no address", undefined]
])("The address %s leads to %s", (address, url) => expect(urlOf(address, "/ready")?.href).toBe(url))
