// A deploy adds an index that some stored states don't fit, or changes the function of an index.
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Index, Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"

const State = Schema.Struct({ title: Schema.String, votes: Schema.Int })
type KeyOf = (state: typeof State.Type) => readonly [string] | undefined

const TOO_LONG = "x".repeat(600)
const byTitle: KeyOf = ({ title }) => [title]

const programWith = (keyOf: KeyOf | undefined) => {
  const Ticket = Process.make("Ticket", {
    args: { title: Schema.String },
    state: State,
    protocol: [
      Rpc.make("Vote", { success: Schema.Int }),
      Rpc.make("VoteLater"),
      Rpc.make("VoteInStream", { success: Schema.Int, stream: true }),
      Rpc.make("RenameInPlace", { payload: { title: Schema.String } })
    ]
  })
  const index = keyOf && Index.of(Ticket, "byTitle", keyOf)
  Index.of(Ticket, "byVotes", ({ votes }) => [votes > 4 ? TOO_LONG : `${votes}`])
  class Desk extends Sworm.Service<Desk>()("Desk", { processes: [Ticket], durable: true }) {}
  const vote = (state: Ref.Ref<typeof State.Type>) =>
    Ref.modify(state, (it) => [it.votes + 1, { ...it, votes: it.votes + 1 }])
  const TicketLayer = Desk.toLayer(Ticket, {
    init: ({ args }) => Effect.succeed({ ...args, votes: 0 }),
    handlers: {
      Vote: (_, { state }) => vote(state),
      VoteLater: (_, { timers }) => timers.after("Vote", 100),
      VoteInStream: (_, { state }) => Stream.fromEffect(vote(state)),
      RenameInPlace: (change, { state }) => Effect.map(Ref.get(state), (ticket) => void Object.assign(ticket, change))
    }
  })
  const query = (desk: Desk["Service"]) => Effect.provideService(Stream.runCount(Index.find(Desk, index!)), Desk, desk)
  return { Ticket, query, service: Desk, layer: Layer.provide(Desk.layer, TicketLayer) }
}

/** Stores tickets with one vote each, lets them sleep, and replaces the node. */
const deploy = async (before: KeyOf | undefined, after: KeyOf, titles: ReadonlyArray<string>) => {
  const [old, next] = [programWith(before), programWith(after)]
  const cluster = new EngineCluster((id) => id === "old" ? old : next, {
    database: true,
    strict: () => ({})
  })
  await cluster.form("old")
  await cluster.get(
    "old",
    (desk) =>
      Effect.forEach(titles, (title, at) => desk.ensure(old.Ticket, `t${1000 + at}`, { title }).Vote(), {
        concurrency: 50
      })
  )
  await cluster.pass(90_000)
  await cluster.form("new")
  await cluster.leave("old")
  await cluster.pass(10_000)
  const mismatches = cluster.world.nodes.get("new")!.machine.warnings.filter((line) => line.includes("doesn't match"))
  return { ...next, cluster, mismatches }
}

it("a process whose state has no valid key in a new index keeps working", async () => {
  const { Ticket, cluster, query } = await deploy(undefined, byTitle, [TOO_LONG])
  await cluster.get(
    "new",
    Effect.fnUntraced(function* (desk) {
      const ticket = desk.client(Ticket, "t1000")
      expect(yield* ticket.Vote()).toBe(2)
      yield* Effect.andThen(ticket.VoteLater(), Effect.sleep(1000))
      expect(yield* Stream.runCollect(ticket.VoteInStream())).toEqual([4])
      expect(yield* Effect.flip(query(desk))).toMatchObject({ reason: "UnreadableState" })
      // The other index still rejects a turn, and so does this one once its key has been valid.
      expect((yield* Effect.flip(ticket.Vote())).message).toContain('"byVotes"')
      yield* ticket.RenameInPlace({ title: "short" })
      expect((yield* Effect.flip(ticket.RenameInPlace({ title: TOO_LONG }))).message).toContain('"byTitle"')
      expect(yield* Effect.delay(query(desk), 5000)).toBe(1)
    })
  )
})

const lowerCase: KeyOf = ({ title }) => [title.toLowerCase()]

it.each<[string, KeyOf, KeyOf, ReadonlyArray<string>]>([
  ["other keys", byTitle, lowerCase, ["Printer"]],
  ["new keys", () => undefined, byTitle, ["Printer"]],
  ["no keys", byTitle, () => undefined, ["Printer"]],
  ["another key beyond the first rows", byTitle, lowerCase, [...Array<string>(60).fill("printer"), "Printer"]]
])("a node warns if the key function of an index has changed (it now returns %s)", async (_, before, after, titles) => {
  expect((await deploy(before, after, titles)).mismatches[0]).toContain('The index "byTitle" of "Desk"')
})

it("a node doesn't warn of an unchanged index function", async () => {
  expect((await deploy(byTitle, byTitle, ["Printer", "Mouse"])).mismatches).toEqual([])
})
