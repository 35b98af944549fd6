// Nightly only.
// Nodes of the last release and of this one share one prefix in etcd, and read each other's data.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect, Option, type Scope } from "effect"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { make } from "../../adapters/etcd/client.ts"
import {
  type CommandFailed,
  type NeverCame,
  type NodeGone,
  same,
  seeEachOther,
  start,
  survivors,
  type TestNode,
  timeout_ms,
  waitUntil
} from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { needing } from "../support/needs.ts"
import { callWithoutFail } from "./calls.ts"
import type { Commands } from "./teller.ts"
import { latest, type Release, releasesSince, sourcesOf, unpack } from "./version.ts"

const teller = sourcesOf("teller.ts", "commands.ts")
type Version = Release | "today"
const folderOf = (version: Version): string =>
  version === "today" ? unpack(teller).today : unpack(teller, version).released
const isToday = ({ id }: TestNode): boolean => id.startsWith("today")

const startOne = (
  version: Version,
  id: string,
  endpoints: ReadonlyArray<string>
): Effect.Effect<TestNode, NodeGone | NeverCame, Scope.Scope> =>
  start(same, { id: `${version}-${id}`, join: endpoints }, { program: join(folderOf(version), "teller.ts") })

const ask = <C extends keyof Commands>(
  node: TestNode,
  command: C,
  takes: Commands[C]["takes"]
): Effect.Effect<Commands[C]["answers"], CommandFailed | NodeGone> =>
  node.ask(command as never, takes as never) as Effect.Effect<never, CommandFailed | NodeGone>

/** The visible data of what a node has registered, also after another node has amended it. */
const told = (of: string, by?: string, total = by === undefined ? 1 : 11): object => ({
  names: [`page of ${of}`, `also ${of}`, ...by === undefined ? [] : [`${by}'s name for it`]],
  groups: [by === undefined ? "pages" : `amended by ${by}`],
  metadata: by === undefined ? { by: of, tags: ["a", "b"] } : { by },
  motto: { text: by === undefined ? of : `amended by ${by}` },
  isGivenUp: by === undefined,
  read: { title: `by ${of}`, since: "2026-01-01T00:00:00.000Z", total, bytes: [0, 255] }
})

/** Waits until all of these nodes see this data, and the timer still fires. */
const allSee = (nodes: ReadonlyArray<TestNode>, of: string, expected: object) =>
  Effect.forEach(nodes, (node) => {
    let last: Partial<Commands["seen"]["answers"]> = {}
    const seen = () => Object.fromEntries(Object.entries(last).filter(([key]) => key in expected))
    const look = Effect.map(Effect.option(ask(node, "seen", { of })), (answer) => {
      const before = last.beats ?? Infinity
      last = Option.getOrElse(answer, () => ({}))
      return (last.beats ?? 0) > before && isDeepStrictEqual(seen(), expected)
    })
    return Effect.catchTag(
      waitUntil(`${node.id} sees what ${of} has told`, look, "30 seconds"),
      "NeverCame",
      ({ message }) => Effect.sync(() => assert.deepStrictEqual(seen(), expected, message))
    )
  }, { concurrency: "unbounded", discard: true })

needing(withEtcd).describe(`[U3] nodes of ${latest} and of this version on one prefix of etcd`, () => {
  it.live("read, change and take over each other's data", () =>
    Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      const etcd = yield* make({ endpoints })
      const all = { concurrency: "unbounded" } as const
      const begin = (ids: ReadonlyArray<string>, versions: ReadonlyArray<Version>) =>
        Effect.forEach(versions, (version, at) => startOne(version, ids[at]!, endpoints), all)
      const tell = (nodes: ReadonlyArray<TestNode>) =>
        Effect.forEach(nodes, (node) => ask(node, "tell", undefined), { ...all, discard: true })
      const epochOf = (node: TestNode, name: string) =>
        Effect.map(ask(node, "whereis", { name }), (ref) => ref?.epoch ?? 0)

      let nodes = yield* begin(["a", "b", "c", "d"], [latest, "today", latest, "today"])
      yield* seeEachOther(nodes)
      yield* tell(nodes)
      for (const { id } of nodes) yield* allSee(nodes, id, { ...told(id), node: id, colour: `of ${id}` })

      // each changes names of a node of the other version, holds one for a while, and can't register a taken one
      const amended = new Map<string, string>()
      for (const [at, { id: of }] of nodes.entries()) {
        const other = nodes[(at + 1) % nodes.length]!
        amended.set(of, other.id)
        yield* ask(other, "amend", { of })
        yield* ask(other, "move", { name: `page of ${of}`, to: other.id })
        yield* allSee(nodes, of, { ...told(of, other.id), node: other.id, colour: `of ${of}` })
        yield* ask(other, "move", { name: `page of ${of}`, to: of })
        const taken = yield* Effect.flip(ask(other, "register", { names: [`page of ${of}`] }))
        assert.strictEqual(taken._tag === "CommandFailed" ? taken.error.tag : taken.message, "NameTaken")
        // the next registration of an ended name has a higher epoch
        const brief = { names: [`brief, of ${of}`] }
        const [first] = yield* ask(nodes[at]!, "register", brief)
        yield* ask(other, "unregister", { name: first!.name })
        const [again] = yield* ask(nodes[at]!, "register", brief)
        assert.isAbove(again!.epoch, first!.epoch)
        // linked processes restart together, whichever of them has crashed
        const twins = [`twin of ${of}`, `twin of ${other.id}`] as const
        const before = yield* epochOf(other, twins[0])
        yield* ask(other, "link", { names: twins })
        yield* ask(other, "crash", { name: twins[1] })
        yield* waitUntil(`"${twins[0]}" follows`, Effect.map(epochOf(other, twins[0]), (epoch) => epoch > before))
      }

      // both nodes of one version are lost while a process moves between the versions: the others continue with all
      // states
      for (const version of ["released", "today"]) {
        const lost = nodes.filter((node) => isToday(node) === (version === "today"))
        const left = nodes.filter((node) => !lost.includes(node))
        const [from, to] = [lost[0]!, lost[1]!]
        const slow = `slow of ${from.id}`
        const lent = named(`lent by ${version}`, 8)
        assert.deepStrictEqual(yield* ask(left[0]!, "increment", { names: [slow], by: 7 }), [7])
        yield* ask(from, "register", { names: lent, lease: 3000 })
        yield* Effect.forkScoped(Effect.exit(ask(from, "move", { name: slow, to: to.id })))
        yield* waitUntil(
          "etcd keeps its state",
          Effect.map(etcd.get(`shared/x/nPages\n${slow}`), (kept) => kept !== undefined)
        )
        yield* Effect.all([from.kill, to.kill], all)
        yield* seeEachOther(left)
        yield* waitUntil("it goes on", Effect.isSuccess(ask(left[1]!, "increment", { names: [slow], by: 0 })))
        assert.deepStrictEqual(yield* ask(left[1]!, "increment", { names: [slow], by: 1 }), [8])
        for (const [of, by] of amended) yield* allSee(left, of, told(of, by))
        for (const name of lent) {
          yield* waitUntil(
            `nobody has renewed "${name}"`,
            Effect.map(ask(left[0]!, "whereis", { name }), (ref) => ref === null)
          )
        }
        nodes = version === "released" ? [...left, ...yield* begin(["e", "f"], [latest, latest])] : left
      }
    }), timeout_ms)

  it.live(
    "can be upgraded to this version and back one by one, without a failed call",
    () =>
      Effect.gen(function* () {
        const { endpoints } = yield* startServers()
        const names = named("name", 30)
        let nodes = yield* Effect.all([startOne(latest, "1", endpoints), startOne(latest, "2", endpoints)])
        let called: ReadonlyArray<TestNode> = nodes
        yield* seeEachOther(nodes)
        yield* ask(nodes[0], "register", { names })
        const calls = yield* callWithoutFail(names, () => called)
        for (const [turn, version] of (["today", "today", latest] as const).entries()) {
          const [leaving, stays] = nodes
          called = [stays]
          yield* calls.more
          assert.deepStrictEqual(yield* leaving.terminate, { code: 0, signal: null })
          assert.strictEqual(leaving.stderr(), "")
          nodes = [stays, yield* startOne(version, String(turn + 3), endpoints)]
          yield* seeEachOther(nodes)
          called = nodes
          yield* calls.more
        }
        yield* calls.end(ask(nodes[1], "increment", { names, by: 0 }))
      }),
    timeout_ms
  )
})

/** The states of the pages are only in replicas, so they are lost with the nodes. All that etcd has stored must remain. */
const opensAfterKill = Effect.fnUntraced(function* (release: Release) {
  const { endpoints } = yield* startServers()
  const etcd = yield* make({ endpoints })
  const [from, to] = [yield* startOne(release, "a", endpoints), yield* startOne(release, "b", endpoints)]
  yield* seeEachOther([from, to])
  for (const node of [from, to]) yield* ask(node, "tell", undefined)
  for (const { id } of [from, to]) yield* allSee([from, to], id, told(id))
  yield* ask(to, "amend", { of: from.id })
  const twins = [`twin of ${from.id}`, `twin of ${to.id}`] as const
  yield* ask(to, "link", { names: twins })
  const [ended] = yield* ask(to, "register", { names: ["ended"] })
  yield* ask(to, "unregister", { name: "ended" })
  yield* ask(to, "register", { names: ["lent"], lease: 3000 })
  const slow = `slow of ${from.id}`
  yield* ask(from, "increment", { names: [slow], by: 7 })
  yield* Effect.forkScoped(Effect.exit(ask(from, "move", { name: slow, to: to.id })))
  yield* waitUntil(
    "etcd has the moving state",
    Effect.map(etcd.get(`shared/x/nPages\n${slow}`), (kept) => kept !== undefined)
  )
  yield* Effect.all([from.kill, to.kill], { concurrency: "unbounded" })

  const today = yield* startOne("today", "c", endpoints)
  yield* seeEachOther([today])
  const whereis = (name: string) => ask(today, "whereis", { name })
  yield* allSee([today], from.id, told(from.id, to.id, 0))
  yield* allSee([today], to.id, told(to.id, undefined, 0))
  assert.deepStrictEqual(yield* ask(today, "increment", { names: [slow, ...twins], by: 1 }), [8, 1, 1])
  const { epoch } = (yield* whereis(twins[0]))!
  yield* ask(today, "crash", { name: twins[1] })
  yield* waitUntil(
    "the linked process restarts",
    Effect.map(whereis(twins[0]), (ref) => ref !== null && ref.epoch > epoch)
  )
  yield* waitUntil("the lease has expired", Effect.isSuccess(ask(today, "register", { names: ["lent"] })))
  const [again] = yield* ask(today, "register", { names: ["ended"] })
  assert.isAbove(again!.epoch, ended!.epoch)
})

needing(withEtcd).describe("[U2] links, leases, failed processes and moving states in etcd", () => {
  for (const release of releasesSince("7753f74")) {
    it.live(`are restored after all nodes of ${release} were killed`, () => opensAfterKill(release), timeout_ms)
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
