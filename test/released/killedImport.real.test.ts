// A node is killed while it imports the folder or the key-value store of a release. The next node finds all data.
import { describe, expect } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { needing, onNode } from "../support/needs.ts"
import { dumps } from "./catalog.ts"
import { oldStoreOf, type Place } from "./nodes.ts"
import { runNode } from "./runNode.ts"
import { NAMES } from "./sample.ts"
import { restoreDump } from "./stores.ts"

const IMPORTER = fileURLToPath(new URL("importer.ts", import.meta.url))

const countStates = (place: Place) =>
  Effect.flatMap(oldStoreOf(place), (old) => Stream.runCount(Stream.filter(old!.keys!, ([sworm]) => sworm !== "")))

describe("[U2] the data of a release opens whole after a kill during its import", () => {
  for (const [at, dump] of dumps.filter(({ store }) => store === "folder" || store === "keyValue").entries()) {
    const [removal, when] = [1 + at % (NAMES.length - 1), at % 4 < 2 ? "before" : "after"]
    needing(onNode).live(`${dump.path}, ${when} the removal of state ${removal}`, () =>
      Effect.gen(function* () {
        const place = yield* restoreDump(dump)
        const args = [place, removal, when].map((value) => JSON.stringify(value))
        const importer = spawn(process.execPath, [IMPORTER, ...args], { stdio: "inherit" })
        yield* Effect.addFinalizer(() => Effect.sync(() => importer.kill()))
        expect(yield* Effect.promise(() => once(importer, "exit"))).toEqual([null, "SIGKILL"])
        expect(yield* countStates(place)).toBeGreaterThan(0)
        yield* runNode("new", dump, place)
        expect(yield* countStates(place)).toBe(0)
      }))
  }
})
