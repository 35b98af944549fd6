// Nightly only.
// A page with the promise client, its store and its hook stays within a budget of bytes.
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { assert } from "vitest"
import { root } from "../../../scripts/run.ts"
import { needing, onNode } from "../../support/needs.ts"

const page = `
  import { Schema } from "effect"
  import { Rpc } from "effect/rpc"
  import { Process, View } from ${JSON.stringify(join(root, "mod.ts"))}
  import * as Remote from ${JSON.stringify(join(root, "adapters/remote/mod.ts"))}
  const Room = Process.make("Room", { protocol: [Rpc.make("Say", { payload: { text: Schema.String } })] })
  const Lines = View.of(Room, "Lines", Schema.Array(Schema.String), () => [])
  const RoomApi = Remote.expose(Room, ["Say"], { views: [Lines] })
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

/** The largest sizes with gzip. */
const BUDGET_BYTES: Readonly<Record<string, number>> = { Rolldown: 64_000, esbuild: 184_000 }

for (const [name, bundle] of Object.entries(bundlers)) {
  needing(onNode).it(`A page with the promise client stays within its budget, by ${name}`, async () => {
    const bytes = gzipSync(await bundle(page)).byteLength
    console.log(`${name}, with gzip: ${bytes} bytes`)
    assert.isAbove(bytes, 20_000)
    assert.isAtMost(bytes, BUDGET_BYTES[name]!)
  })
}
