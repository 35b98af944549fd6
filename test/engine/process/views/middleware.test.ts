// The middleware of a view runs at the process for each follower, on whichever node that is.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import { Process, Sworm, SwormError, View } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

class Denied extends Schema.TaggedError<Denied>()("Denied", { name: Schema.String }) {}
class Member extends RpcMiddleware.Service<Member>()("Member", { error: Denied }) {}

const declare = () => Process.make("Club", { state: Schema.Int, protocol: [Rpc.make("Add")] })
const Club = declare()
const Count = View.of(Club, "Count", Schema.Int, (count) => count, { middleware: [Member], recheckEvery: "2 seconds" })
/** The view as a program declares it that leaves the middleware out. */
const Bare = View.of(declare(), "Count", Schema.Int, (count) => count)
class Clubs
  extends Sworm.Service<Clubs>()("Clubs", { processes: [Club], placement: steer, redistribution: "passive" }) {}

const start = async (members: ReadonlySet<string> | undefined) => {
  const ClubLayer = Clubs.toLayer(Club, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.update(state, (count) => count + 1) }
  })
  const MemberLayer = members === undefined
    ? Layer.empty
    : Layer.succeed(Member)((handler, { headers, payload }) =>
      members.has(headers["user"] ?? "") ? handler : Effect.fail(new Denied(payload as { readonly name: string }))
    )
  const layer = Clubs.layer.pipe(Layer.provide(ClubLayer), Layer.provide(MemberLayer))
  const cluster = new EngineCluster<Clubs, Clubs["Service"]>({ service: Clubs, layer })
  await cluster.form("a", "b")
  await cluster.get("a", (clubs) => clubs.register("chess@a", Club, {}))
  const follow = (id: string, user: string, view = Count) => {
    const counts: Array<number> = []
    const running = cluster.begin(
      id,
      (clubs) =>
        Stream.runForEach(clubs.follow(view, "chess@a"), (count) => Effect.sync(() => counts.push(count))).pipe(
          RpcClient.withHeaders({ user })
        )
    )
    return { counts, end: () => running.exit && Option.getOrUndefined(Exit.findErrorOption(running.exit)) }
  }
  const add = async (): Promise<void> => {
    await cluster.get("a", (clubs) => clubs.client(Club, "chess@a").Add())
    await cluster.pass(200)
  }
  return { add, follow, cluster }
}

describe("a view with middleware", { timeout: TIMEOUT_MS }, () => {
  it("checks each follower by its own headers, even if another follower is already admitted", async () => {
    const { add, follow, cluster } = await start(new Set(["ada"]))
    const members = [follow("a", "ada"), follow("b", "ada")]
    await cluster.until("they follow", () => members.every(({ counts }) => counts.length === 1))
    const strangers = [follow("a", "eve"), follow("b", "eve"), follow("b", "eve", Bare)]
    await add()
    await cluster.until("strangers have failed", () => strangers.every(({ end }) => end() !== undefined))
    assert.deepStrictEqual(members.map(({ counts }) => counts), [[0, 1], [0, 1]])
    assert.deepStrictEqual(strangers.flatMap(({ counts }) => counts), [])
    for (const { end } of strangers.slice(0, 2)) {
      assert.instanceOf(end(), Denied)
      assert.strictEqual(end()!.name, "chess@a")
    }
  })

  it("ends for a follower whose access is revoked, even after a move", async () => {
    const members = new Set(["ada", "ben"])
    const { add, follow, cluster } = await start(members)
    const [ada, ...bens] = [follow("b", "ada"), follow("a", "ben"), follow("b", "ben")]
    await cluster.pass(200)
    await cluster.ended(cluster.moving("chess@a", "b", "a"))
    await add()
    members.delete("ben")
    await cluster.pass(2100)
    await add()
    assert.deepStrictEqual([ada!, ...bens].map(({ counts }) => counts), [[0, 1, 2], [0, 1], [0, 1]])
    for (const { end } of bens) assert.instanceOf(end(), Denied)
  })

  it("is rejected where its middleware is not provided", async () => {
    const { follow, cluster } = await start(undefined)
    const { counts, end } = follow("b", "ada")
    await cluster.until("it has failed", () => end() !== undefined)
    assert.instanceOf(end(), SwormError.CallError)
    assert.match(String(end()), /"Member" is not provided/)
    assert.isEmpty(counts)
  })
})
