// Nightly only.
// A page with the promise client, its store and its hook is at most 6 KB larger than the same page with the client of 7371b6d.
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { assert } from "vitest"
import { root } from "../../scripts/run.ts"
import { needing, onNode } from "../support/needs.ts"
import { unpack } from "./version.ts"

const pageOf = (folder: string, ending: string, body: string): string => `
  import { Effect, Schema, Stream } from "effect"
  import { Rpc } from "effect/rpc"
  import { Process, View } from ${JSON.stringify(join(folder, `mod.${ending}`))}
  import * as Remote from ${JSON.stringify(join(folder, `adapters/remote/mod.${ending}`))}
  const Room = Process.make("Room", { protocol: [Rpc.make("Say", { payload: { text: Schema.String } })] })
  const Lines = View.of(Room, "Lines", Schema.Array(Schema.String), () => [])
  const RoomApi = Remote.expose(Room, ["Say"], { views: [Lines] })
  ${body}`

const withEffects = `
  Effect.runFork(Effect.scoped(Effect.gen(function* () {
    const rooms = yield* Remote.connect(RoomApi, { url: "/rooms" })
    yield* rooms("kitchen").Say({ text: "hello" })
    yield* Stream.runForEach(rooms.follow(Lines, "kitchen"), (lines) => Effect.sync(() => console.log(lines)))
  })))`

const withPromises = `
  import { useView } from ${JSON.stringify(join(root, "adapters/react/mod.ts"))}
  const rooms = Remote.client(RoomApi, { url: "/rooms" })
  await rooms("kitchen").Say({ text: "hello" })
  console.log(useView(rooms.view(Lines, "kitchen")))`

/** Bundlers, which take Sworm's modules as free of side effects, as its package declares them. */
const bundlers: Readonly<Record<string, (page: string) => Promise<string>>> = {
  Rolldown: async (page) => {
    const { build } = await import("rolldown")
    const entry = join(root, "page.js")
    const { output } = await build({
      input: entry,
      plugins: [{
        name: "page",
        resolveId: (id) => id === entry ? id : null,
        load: (id) => id === entry ? page : null
      }],
      platform: "browser",
      external: ["react", /^node:/],
      treeshake: { moduleSideEffects: false },
      write: false,
      output: { minify: true }
    })
    return output[0].code
  },
  esbuild: async (page) => {
    const { build } = await import("esbuild")
    const { outputFiles } = await build({
      stdin: { contents: page, resolveDir: root },
      plugins: [{
        name: "no side effects",
        setup: (build) => {
          build.onResolve({ filter: /^node:|^(react|ws|msgpackr)$/ }, () => ({ external: true, sideEffects: false }))
          build.onResolve(
            { filter: /^[./].*\.[jt]s$/ },
            ({ importer, path, resolveDir }) =>
              /node_modules.effect/.test(importer)
                ? undefined
                : { path: path.startsWith(".") ? join(resolveDir, path) : path, sideEffects: false }
          )
        }
      }],
      bundle: true,
      minify: true,
      format: "esm",
      write: false
    })
    return outputFiles[0]!.text
  }
}

for (const [name, bundle] of Object.entries(bundlers)) {
  needing(onNode).it(
    `A page with the promise client is at most 6 KB larger than one of 7371b6d, by ${name}`,
    async () => {
      const sizeOf = async (page: string): Promise<number> => gzipSync(await bundle(page)).byteLength
      const before = await sizeOf(
        pageOf(join(unpack({}, "7371b6d").released, "node_modules/@sworm/sworm"), "js", withEffects)
      )
      const now = await sizeOf(pageOf(root, "ts", withPromises))
      console.log(`${name}, with gzip: ${before} bytes with 7371b6d, ${now} with the promise client`)
      assert.isAbove(now, 20_000)
      assert.isAtMost(now - before, 6000)
    }
  )
}
