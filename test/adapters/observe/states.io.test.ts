// `sworm state`, `export` and `reset` against real nodes. `test/engine/durable/data/stateCorrections.long.test.ts` has
// the races.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Redacted, Schema } from "effect"
import { Buffer } from "node:buffer"
import { writeFileSync } from "node:fs"
import { createServer, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import process from "node:process"
import { vi } from "vitest"
import { Discovery, Log, Membership, SnapshotStore, Supervisor } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { waitUntil } from "../../cluster/wait.ts"
import { ONE, plainProgram, programOf, upTo } from "../../engine/durable/data/shelves.ts"
import { loggingTo, newFile } from "../setup/support.ts"
import { skippingPauses } from "../../support/skippedPauses.ts"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./inProcessCommand.ts"
import { start } from "./support.ts"

const same = assert.deepStrictEqual
const Card = Schema.Struct({ owner: Schema.String, pin: Schema.Redacted(Schema.String) })
const card = { owner: "ada", pin: Redacted.make("hunter2") }
const shownCard = { owner: "ada", pin: { "~redacted": 0 } }
const State = Schema.Struct({ ...Card.fields, lines: Log.schema })
const program = programOf({ schema: State }, { ...card, lines: Log.empty }, { schema: Card }, {
  restartLimit: { max: 0, within: 5000 }
})
const log = Log.of(program.Shelf, "lines")
const LINES = upTo(3).map((n) => `${n}`.repeat(5000))
const write = Effect.forEach(LINES, (line) => program.turn((self) => log.append(self, [line])))

const open = Effect.fnUntraced(
  function* (
    file: string,
    layer: typeof program.layer = program.layer,
    id: string = "a",
    join: ReadonlyArray<string> = []
  ) {
    const logged: Array<string> = []
    const services = yield* layer.pipe(
      Layer.provideMerge(Observe.layer({ listen: "127.0.0.1:0", token: TOKEN, states: true })),
      Layer.provideMerge(Gossip.layer({ shutdownTimeout: "200 millis", formDelay: join.length === 0 ? 0 : undefined })),
      Layer.provideMerge(Sql.layerSqlite({ file })),
      Layer.provide(WebSocketTransport.layer({ id, listen: "127.0.0.1:0", discovery: Discovery.seeds(join) })),
      Layer.provide(loggingTo(logged)),
      Layer.fresh,
      Layer.build
    )
    const membership = Context.get(services, Membership.Membership)
    yield* membership.awaitSynced
    const command = (...args: ReadonlyArray<string>) => sworm(Context.get(services, Observe.Shown).address, args)
    const done = (...args: ReadonlyArray<string>) =>
      Effect.map(command(...args), ({ code, err, out }) => (same(code, 0, err), out))
    const saved = (content: string | Uint8Array): string => (writeFileSync(`${file}.json`, content), `${file}.json`)
    return {
      run: Effect.provideContext(services),
      command,
      done,
      saved,
      logged,
      address: (yield* membership.self).address
    }
  }
)

describe("stored states", () => {
  it.live("are not exposed by default, and need the token", () =>
    Effect.gen(function* () {
      assert.match(String(yield* Effect.flip(start({ states: true }))), /give the option token/)
      const [off, on] = [yield* start({ token: TOKEN }), yield* start({ token: TOKEN, states: true })]
      for (const [node, token, status] of [[off, TOKEN, 403], [on, "wrong", 401], [on, undefined, 401]] as const) {
        const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
        for (const path of ["/state", "/export"]) {
          same((yield* node.ask(`${path}?sworm=Counters&name=x`, { headers })).status, status)
        }
        for (const path of ["/state", "/reset"]) {
          same((yield* node.act(path, {}, headers))[0], status)
        }
      }
      assert.match((yield* sworm(off.address, ["export", "Counters"])).err, /states: true/)
    }))

  it.live("can be corrected through another node from Windows files, and keep their secrets and logs", () =>
    Effect.gen(function* () {
      const file = yield* newFile
      const a = yield* open(file)
      yield* a.run(write)
      const { command, done, saved } = yield* open(file, program.layer, "b", [a.address])
      for (const [encoding, owner] of [["utf16le", "Zoë 🔑"], ["utf8", "é".repeat(50_000)]] as const) {
        const text = yield* done("state", "get", ONE)
        same({ ...JSON.parse(text).state, owner: "ada" }, { ...shownCard, lines: { "~log": 3 } })
        const edited = `\ufeff${text.replace(/"owner": ".*"/, `"owner": "${owner}"`).replaceAll("\n", "\r\n")}`
        yield* done("state", "set", ONE, saved(Buffer.from(edited, encoding)))
        const state = yield* a.run(program.get())
        same([state.owner, Redacted.value(state.pin)], [owner, "hunter2"])
      }
      assert.match((yield* command("state", "set", ONE, `${file}.json`)).err, /has changed since/)
      yield* a.run(write)
      same(yield* a.run(program.turn((self) => Effect.orDie(log.read(self)))), [...LINES, ...LINES])
      same(a.logged.filter((line) => line.includes("An operator has replaced")).length, 2)
    }))

  it.live("are not replaced by an invalid file", () =>
    Effect.gen(function* () {
      const { command, done, run, saved } = yield* open(yield* newFile)
      yield* run(write)
      const text = yield* done("state", "get", ONE)
      const mistakes = [
        [text.replace('"ada"', "1"), 1, /doesn't fit the schema.*owner/],
        [text.replace(ONE, "two"), 2, /has the state of "two"/],
        [text.slice(0, -5), 2, /not valid JSON/],
        [text.replace('"ada"', "[".repeat(30_000) + "]".repeat(30_000)), 2, /nested too deeply.*256 levels/],
        [JSON.stringify(shownCard), 2, /must be the output/],
        [Buffer.from(text.replace("ada", "Zoë"), "latin1"), 2, /save it as UTF-8/]
      ] as const
      for (const [content, expected, why] of mistakes) {
        const { code, err } = yield* command("state", "set", ONE, saved(content))
        same([code, why.test(err)], [expected, true], err)
      }
      same(yield* done("state", "get", ONE), text)
    }))

  it.live("can be read and corrected while asleep and undecodable", () =>
    Effect.gen(function* () {
      const [file, before] = [yield* newFile, plainProgram()]
      yield* Effect.scoped(Effect.flatMap(open(file, before.layer), ({ run }) => run(before.set(7))))
      const next = programOf({ schema: Schema.String }, "", { schema: Schema.String })
      const { done, run, saved } = yield* open(file, next.layer)
      const shown = JSON.parse(yield* done("state", "get", ONE))
      same([shown.state, shown.unreadable], [7, "Expected string"])
      yield* done("state", "set", ONE, saved(JSON.stringify({ ...shown, state: "seven" })))
      same([yield* run(next.Shelves.use((shelves) => shelves.running().registered)), yield* run(next.get())], [
        [],
        "seven"
      ])
    }))

  it.live("survive the reset of a paused process, except with --drop-state", () =>
    Effect.gen(function* () {
      const { command, done, run } = yield* open(yield* newFile)
      yield* run(Effect.andThen(write, Effect.flip(program.turn(() => Effect.die("boom")))))
      yield* waitUntil(
        "it pauses",
        run(Supervisor.Supervisor.use((all) => Effect.map(all.givenUp("Shelves"), ({ length }) => length > 0)))
      )
      for (const [flags, length] of [[[], 3], [["--drop-state"], 0]] as const) {
        yield* done("reset", ONE, ...flags)
        same(Log.length((yield* run(program.get())).lines), length)
      }
      same((yield* command("reset", "nobody", "--sworm", "Shelves")).code, 1)
    }))

  it.live("are exported with entries and logs, even after a damaged state", () =>
    Effect.gen(function* () {
      const { command, run } = yield* open(yield* newFile)
      yield* run(Effect.andThen(write, program.fill(upTo(1200, -1), card)))
      yield* run(SnapshotStore.SnapshotStore.use((store) => store.put("Shelves", "damaged", Uint8Array.of(0xc1))))
      const { code, err, out } = yield* command("export", "Shelves", "--prefix", "one")
      same([code, err.split("\n").at(-2)], [0, "1 states, 1203 entries"])
      same(out.trimEnd().split("\n").map((line) => JSON.parse(line)), [
        { name: ONE, type: "Shelf", state: { ...shownCard, lines: { "~log": 3 } } },
        ...upTo(1200, -1).map((key) => ({ name: ONE, collection: "numbers", key, value: shownCard })),
        ...LINES.map((value, key) => ({ name: ONE, log: "lines", key, value }))
      ])
      const all = yield* command("export", "Shelves")
      same([all.code, all.out.endsWith(out), /1 of them can't be read/.test(all.err)], [1, true, true])
      assert.match((yield* command("export", "Shelfs")).err, /hosts "Shelfs"/)
    }))
})

describe("an export fails with a reason", () => {
  const LINE = '{"name":"one","state":1}\n'
  const PROGRESS_MS = 1000
  const hasShownProgress = (): boolean =>
    vi.mocked(process.stderr.write).mock.calls.some(([text]) => String(text).includes("1 states"))
  const ends: Readonly<Record<string, readonly [(response: ServerResponse) => unknown, RegExp]>> = {
    "if its connection is cut, after showing progress": [
      (response) => vi.waitUntil(hasShownProgress, 60_000).then(() => response.destroy()),
      /1 states[^]*has ended/
    ],
    "if a proxy ends it after a line": [(response) => response.end(), /not complete/],
    "if a proxy ends it within a line": [(response) => response.end('{"name":"tw'), /not complete/]
  }
  for (const [title, [end, why]] of Object.entries(ends)) {
    it.live(title, () =>
      Effect.gen(function* () {
        const server = createServer((_, response) => response.write(LINE, () => end(response)))
        yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
        yield* Effect.promise(() => new Promise<void>((done) => server.listen(0, "127.0.0.1", done)))
        const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
        const { code, err, out } = yield* skippingPauses(sworm(address, ["export", "Shelves"]), PROGRESS_MS)
        same([code === 0, out, why.test(err)], [false, LINE, true], err)
      }))
  }
})
