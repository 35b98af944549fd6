/**
 * Writes a project from the code blocks of examples/frameworks/README.md, as a reader of that page would.
 *
 * `npm test -- package/frameworks` runs the code of that page in Chromium, with a package that is built from your last
 * commit. The test installs the frameworks in a temporary folder, with the versions in this file.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { root } from "../../../scripts/run.ts"

const { devDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly devDependencies: Readonly<Record<string, string>>
}

/** Returns a package with the version that this repository uses, as an argument of `npm install`. */
export const pinned = (name: string): string => `${name}@${devDependencies[name]}`

/** The packages of the examples. The frameworks are pinned here, so that a clone of Sworm doesn't install them. */
export const packages: ReadonlyArray<string> = [
  "@hono/node-server@2.2.0",
  "@sveltejs/adapter-node@6.0.7",
  "@sveltejs/kit@3.7.1",
  "@sveltejs/vite-plugin-svelte@7.5.0",
  "@types/express@5.0.6",
  "elysia@1.4.34",
  "express@5.3.0",
  "fastify@5.12.10",
  "hono@5.0.9",
  "next@16.5.3",
  "svelte@5.66.0",
  ...["@types/node", "@types/react", "effect", "react", "react-dom", "typescript", "vite"].map(pinned)
]

const page = readFileSync(join(root, "examples/frameworks/README.md"), "utf8")

/** The code of each block that names its file. */
export const manualFiles: Readonly<Record<string, string>> = Object.fromEntries(
  [...page.matchAll(/^```[^\n]+\n((?:\/\/|<!--) file: (\S+).*?)^```/gms)].map(([, code, name]) => [name!, code!])
)

/** Returns the Hono server with the last line that the page gives for another runtime. */
const honoOn = (runtime: "Deno" | "Bun"): string =>
  manualFiles["hono.ts"]!.replace(/.*\n$/, new RegExp(`\`(${runtime}\\.serve\\(.*?)\``).exec(page)![1]!)

const compilerOptions = {
  target: "esnext",
  module: "esnext",
  moduleResolution: "bundler",
  jsx: "react-jsx",
  types: ["node"],
  strict: true,
  skipLibCheck: true,
  noEmit: true,
  allowImportingTsExtensions: true
}

const otherFiles: Readonly<Record<string, string>> = {
  "hono-deno.js": honoOn("Deno"),
  "hono-bun.js": honoOn("Bun"),
  // `create-next-app` generates these two files. With this `include`, `next build` checks the types of all examples.
  "tsconfig.json": JSON.stringify({ compilerOptions, include: ["**/*.ts", "**/*.tsx"], exclude: ["kit"] }),
  "app/layout.tsx": "export default ({ children }: React.PropsWithChildren) => <html><body>{children}</body></html>",
  // Without this option, Next.js would ask the internet for advisories.
  "next.config.ts": "export default { experimental: { agentUpgrade: false } }",
  // This route serves a node that the page's copy of Sworm has started, with the route handlers' own copy.
  "app/copy/[[...path]]/route.ts": `
    import { Effect } from "effect"
    import * as Web from "@sworm/sworm/web"
    import { Api } from "../../../api.ts"
    import { Chats } from "../../../chats.ts"
    import { sworm } from "../../../sworm.ts"

    const Routes = Web.layer(Chats, Api, { path: "/copy", allow: () => Effect.succeed(true) })
    export const POST = async (request: Request) => {
      const { node } = await sworm()
      return (await node.run(Web.fetchHandler(Routes)))(request)
    }`,
  // This client joins a room, makes a call, and ends when both the room and a view show the call's line.
  "client.js": `
    import * as Remote from "@sworm/sworm/remote"
    import { WebSocket } from "ws"
    import { Api, Last } from "./api.ts"

    setTimeout(() => process.exit(1), 120_000).unref()
    const [url, protocol] = process.argv.slice(2)
    const headers = { cookie: "user=cy" }
    const fetchWithoutCookie = fetch
    globalThis.fetch = (url, init) => protocol === "http"
      ? fetchWithoutCookie(url, { ...init, headers: { ...init.headers, ...headers } })
      : Promise.reject(new Error("the client has fallen back to HTTP"))
    const chats = Remote.client(Api, { url, protocol, user: "cy", webSocket: (url) => new WebSocket(url, { headers }) })
    const room = chats.join("room-9")
    const event = new Promise((event) => room.listen({ event }))
    await room.call.Say({ text: protocol })
    for await (const line of chats.follow(Last, "room-9")) if (line === await event) break
    console.log(await event)
    await chats.close()`
}

/** SvelteKit has its own configuration of Vite, so its project is in the folder `kit`. */
const pathOf = (name: string): string => /^(src\/|server\.js$)/.test(name) ? `kit/${name}` : name

/** The chat's files, and a minimal project of SvelteKit. */
const kitFiles: Readonly<Record<string, string>> = {
  "src/lib/api.ts": manualFiles["api.ts"]!,
  "src/lib/chats.ts": manualFiles["chats.ts"]!,
  "src/app.html":
    '<!doctype html><head><link rel="icon" href="data:,">%sveltekit.head%</head><div>%sveltekit.body%</div>',
  "kit/package.json": JSON.stringify({ type: "module", dependencies: { "@sworm/sworm": "*", effect: "*" } }),
  "kit/tsconfig.json": JSON.stringify({
    extends: "$app/tsconfig",
    compilerOptions: { ...compilerOptions, types: ["node", "$app/types"] },
    include: ["src"]
  }),
  "kit/vite.config.js": `
    import adapter from "@sveltejs/adapter-node"
    import { sveltekit } from "@sveltejs/kit/vite"

    export default { plugins: [sveltekit({ adapter: adapter() })], server: { fs: { allow: ["../node_modules"] } } }`
}

/** Writes all files. The servers listen at `port` instead of the manual's 3000. */
export const writeProject = (folder: string, port: number): void => {
  for (const [name, code] of Object.entries({ ...manualFiles, ...otherFiles, ...kitFiles })) {
    mkdirSync(dirname(join(folder, pathOf(name))), { recursive: true })
    writeFileSync(join(folder, pathOf(name)), code.replace(/\b3000\b/, `${port}`))
  }
}
