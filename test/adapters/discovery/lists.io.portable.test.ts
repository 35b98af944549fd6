// Lists of addresses in files and variables.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Stream } from "effect"
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { env, file } from "@sworm/sworm/discovery"
import { parseList } from "../../../adapters/discovery/addressLists.ts"
import { folder } from "../../support/certificates.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { skippingPauses } from "../../support/skippedPauses.ts"
import { logged } from "../../support/logged.ts"

const LIST =
  "# the shop's nodes\n10.0.0.1:4100\n10.0.0.2:4100  # the old one\n\nnode-3.example:4200\n[fd00::4]:4100\nnode-5\n"
const ADDRESSES = ["10.0.0.1:4100", "10.0.0.2:4100", "node-3.example:4200", "[fd00::4]:4100", "node-5:4100"]

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, "utf16le")

/** The same list as editors, Windows and spreadsheets save it. */
const saved: Readonly<Record<string, string | Uint8Array>> = {
  "as it is": LIST,
  "with a byte-order mark": `\ufeff${LIST}`,
  "in UTF-16": utf16(LIST),
  "in UTF-16, the other way round": utf16(LIST).swap16(),
  "with line ends of Windows": LIST.replaceAll("\n", "\r\n"),
  "with line ends of old Macs": LIST.replaceAll("\n", "\r"),
  "without a last line end": LIST.trimEnd(),
  "indented, with blanks at the ends": LIST.replaceAll(/^|$/gm, " \t"),
  "with blanks that can't be seen": LIST.replaceAll("\n", "\u00a0\n\u200b"),
  "in one line": ADDRESSES.join(", "),
  "with semicolons": ADDRESSES.join(";\n")
}

describe("a list of addresses", () => {
  it("can have names and addresses of both families, with and without ports", () => {
    assert.deepStrictEqual(parseList("a fd00::1 [fd00::2] ::1 b:1"), {
      addresses: ["a:4100", "[fd00::1]:4100", "[fd00::2]:4100", "[::1]:4100", "b:1"],
      invalid: []
    })
  })

  it("reports an invalid entry with its position, and uses the others", () => {
    assert.deepStrictEqual(parseList("a\nhttp://b:4100\n\n:4100 c:99999 d"), {
      addresses: ["a:4100", "d:4100"],
      invalid: [{ line: 2, text: "http://b:4100" }, { line: 4, text: ":4100" }, { line: 4, text: "c:99999" }]
    })
  })
})

describe("[P72] a file as a source of addresses", () => {
  for (const [how, content] of Object.entries(saved)) {
    it.effect(`gives the same addresses if it was saved ${how}`, () =>
      Effect.gen(function* () {
        const path = join(yield* folder, "peers.txt")
        writeFileSync(path, content)
        const { effect, lines } = logged(file(path).look)
        assert.deepStrictEqual(yield* effect, ADDRESSES)
        assert.deepStrictEqual(lines, [])
      }))
  }

  it.live("reports a change of its content, even if it is a link that points elsewhere now", () =>
    Effect.gen(function* () {
      const directory = yield* folder
      const path = (name: string): string => join(directory, name)
      writeFileSync(path("0"), "10.0.0.0")
      symlinkSync("0", path("peers"))
      const source = file(path("peers"))
      assert.deepStrictEqual(yield* source.look, ["10.0.0.0:4100"])
      let told = 0
      yield* Effect.forkScoped(
        skippingPauses(Stream.runForEach(source.news!, () => Effect.sync(() => void told++)), 1000)
      )
      let next = 0
      yield* waitUntil("it tells", () => {
        next++
        writeFileSync(path(`${next}`), `node-${next}`)
        symlinkSync(`${next}`, path("next"))
        renameSync(path("next"), path("peers"))
        return told > 0
      })
      assert.deepStrictEqual(yield* source.look, [`node-${next}:4100`])
    }))

  it.effect("reports each change once, and is still watched while it can't be read", () =>
    Effect.gen(function* () {
      const path = join(yield* folder, "peers.txt")
      writeFileSync(path, "a")
      const steps = Object.entries({
        "saved unchanged": () => writeFileSync(path, "a"),
        "removed": () => rmSync(path),
        "replaced by a folder": () => mkdirSync(path),
        "missing again": () => rmSync(path, { recursive: true }),
        "restored": () => writeFileSync(path, "a"),
        "edited": () => writeFileSync(path, "b")
      })
      // Each pause between two polls is replaced by the next step.
      let index = -1
      const sleep = () => Effect.sync(() => steps[++index]![1]())
      const clock: Clock.Clock = Object.assign(Object.create(yield* Clock.Clock), { sleep })
      const reported = Stream.runCollect(Stream.take(Stream.map(file(path).news!, () => steps[index]![0]), 3))
      assert.deepStrictEqual(yield* Effect.provideService(reported, Clock.Clock, clock), [
        "removed",
        "restored",
        "edited"
      ])
    }))

  it.effect("warns only once about the same invalid line", () =>
    Effect.gen(function* () {
      const path = join(yield* folder, "peers.txt")
      writeFileSync(path, "10.0.0.1\nhttp://10.0.0.2\n")
      const source = file(path)
      const { effect, lines } = logged(Effect.andThen(source.look, source.look))
      assert.deepStrictEqual(yield* effect, ["10.0.0.1:4100"])
      assert.lengthOf(lines, 1)
      assert.include(lines[0], 'line 2: "http://10.0.0.2" is no address; write "host:port"')
    }))

  it.effect("fails if it can't be read, which differs from an empty list", () =>
    Effect.gen(function* () {
      const directory = yield* folder
      const failure = (path: string) => Effect.map(Effect.flip(file(path).look), ({ detail }) => detail)
      assert.strictEqual(yield* failure(join(directory, "nowhere")), "there is no such file")
      assert.strictEqual(yield* failure(directory), "it is a folder")
      writeFileSync(join(directory, "large"), "#".repeat(1024 * 1024 + 1))
      assert.match(yield* failure(join(directory, "large")), /1048577 bytes, and 1048576 at most/)
    }))
})

describe("a variable as a source of addresses", () => {
  it.effect("is read at each query, and gives no addresses if it isn't set", () =>
    Effect.gen(function* () {
      const { look } = env("SWORM_TEST_PEERS")
      yield* Effect.addFinalizer(() => Effect.sync(() => delete process.env["SWORM_TEST_PEERS"]))
      assert.deepStrictEqual(yield* look, [])
      process.env["SWORM_TEST_PEERS"] = "10.0.0.1, node-2:4200"
      assert.deepStrictEqual(yield* look, ["10.0.0.1:4100", "node-2:4200"])
    }))
})
