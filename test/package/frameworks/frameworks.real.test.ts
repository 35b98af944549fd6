// Nightly only.
// Runs the servers of examples/frameworks in their real frameworks, with the packed package and Chromium. The package is
// built from the last commit. Needs npm's registry.
import { Effect } from "effect"
import { exec } from "node:child_process"
import { once } from "node:events"
import { existsSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, assert, beforeAll, beforeEach, describe, it, onTestFinished, vi } from "vitest"
import { freePort, until } from "../../examples/server.ts"
import { psql, startServer, withPostgres } from "../../adapters/postgres/servers.ts"
import { Browser, type Page, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"
import { timeout_ms, tsc, useProjects } from "../projects.ts"
import { type FrameworkServer, startFramework } from "./frameworkServer.ts"
import { manualFiles, packages, pinned, writeProject } from "./project.ts"

const { installPackage, place, runtimes, sh } = useProjects()
const folder = join(place, "package")
const port = await freePort()
const url = `http://127.0.0.1:${port}`

const VITE = `vite --host 127.0.0.1 --port ${port}`
const NEXT_DEV = `next dev -H 127.0.0.1 -p ${port}`
const NEXT_START = `NEXT_MANUAL_SIG_HANDLE=true next start -H 127.0.0.1 -p ${port}`

/** `next dev` asks npm's registry for newer versions, and gets this server instead. */
const emptyRegistry = createServer((_, response) => response.writeHead(404).end())

/** Gives a command line an environment without telemetry, and without vitest's `NODE_ENV` or your `DATABASE_URL`. */
const isolated = (line: string): string =>
  `env -i HOME="${place}" PATH="${runtimes}:${folder}/node_modules/.bin:$PATH" NO_COLOR=1 ` +
  "NEXT_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1 DENO_NO_UPDATE_CHECK=1 " +
  `npm_config_registry=http://127.0.0.1:${(emptyRegistry.address() as AddressInfo).port} ${line}`

const run = (line: string): string => sh("package", isolated(line))
const serve = (line: string, cwd = folder): Promise<FrameworkServer> => startFramework(isolated(line), cwd, port)

/** A development server compiles each route at its first request, which can take longer than a client waits. */
const compileRoutes = async (paths = ["/", "/chats/openapi.json", "/login"]): Promise<void> => {
  for (const path of paths) await (await fetch(url + path)).text()
}

const assertClientWorks = async (path: string, protocol: string): Promise<void> => {
  // `run` would block this program, whose `fetch` would then reuse a connection that the server has closed meanwhile.
  const { stdout } = await promisify(exec)(isolated(`node client.js ${url}${path} ${protocol}`), { cwd: folder })
  assert.strictEqual(stdout, `cy: ${protocol}\n`)
}

/** Waits until the elements that match a selector have exactly these texts. */
const shows = (page: Page, selector: string, ...texts: ReadonlyArray<string>): Promise<void> =>
  page.until(`[...document.querySelectorAll("${selector}")].map((one) => one.innerText.trim()).join() === "${texts}"`)

const submit = (page: Page, field: "user" | "text", value: string): Promise<void> =>
  page.evaluate(`{
    const input = document.querySelector("[name=${field}]")
    input.value = "${value}"
    input.form.requestSubmit()
  }`)

const rooms = Array.from({ length: 10 }, (_, index) => `room-${index}`)

/** Opens the chat in a browser of its own, checks that a visitor sees nothing, and logs in. */
const openAs = async (user: string): Promise<Page> => {
  await compileRoutes()
  const browser = await Browser.start()
  onTestFinished(() => browser.close())
  const page = await browser.open(url)
  await shows(page, "h2, p, li", ...rooms, "ended")
  await submit(page, "user", user)
  await page.until(`/^live.*${user}/.test(document.querySelector("h2").innerText)`)
  return page
}

/** Says a line in each room over plain HTTP, and waits until the page's ten views show that line. */
const assertViewsFollow = async (page: Page, text: string): Promise<void> => {
  const headers = { "content-type": "application/json", cookie: "user=bot" }
  for (const room of rooms) {
    const response = await fetch(`${url}/chats/${room}/Say`, {
      method: "POST",
      headers,
      body: JSON.stringify({ text })
    })
    assert.strictEqual(response.status, 204, await response.text())
  }
  await shows(page, "li", ...rooms.map((room) => `${room} bot: ${text}`))
}

interface Expectations {
  readonly hasWebSockets: boolean
  /** A development server is stopped with Ctrl+C, and reloads its pages when it returns. */
  readonly isDevelopment?: boolean
  readonly cwd?: string
  /** An error that the framework logs for a reason of its own. */
  readonly knownError?: string
}

/** Tries a login, a call, a room, ten views, a change of user, a restart of the server, and a logout. */
const assertChatWorks = async (
  line: string,
  { cwd, hasWebSockets, isDevelopment, knownError = "" }: Expectations
): Promise<void> => {
  const first = await serve(line, cwd)
  const page = await openAs("ada")
  await submit(page, "text", "hello")
  await shows(page, "p", "ada: hello")
  await assertViewsFollow(page, "before")
  assert.strictEqual(page.frames.some((frame) => frame.includes("bot: before")), hasWebSockets)

  await submit(page, "user", "bo")
  await page.until(`/^live.*bo/.test(document.querySelector("h2").innerText)`)
  // Over HTTP, the client can't leave with the previous cookie, so Ada's connection stays for the grace period.
  if (hasWebSockets) await shows(page, "h2", "live bo")
  await submit(page, "text", "me too")
  const lines = ["ada: hello", "bot: before", "bo: me too"]
  await shows(page, "p", ...lines)

  await page.evaluate("globalThis.isFirstLoad = true")
  const exitCode = await first.stop(isDevelopment ? "SIGINT" : "SIGTERM")
  await page.until(`document.querySelector("h2").innerText.startsWith("reconnecting")`)
  const second = await serve(line, cwd)
  if (isDevelopment) {
    await compileRoutes()
    await page.until("!globalThis.isFirstLoad")
  }
  await assertViewsFollow(page, "after")
  await shows(page, "p", ...lines, "bot: after")
  await submit(page, "text", "back")
  await shows(page, "p", ...lines, "bot: after", "bo: back")
  if (!isDevelopment) assert.deepStrictEqual([exitCode, await page.evaluate("isFirstLoad")], [0, true])
  assert.strictEqual(page.frames.some((frame) => frame.includes("bo: back")), hasWebSockets)

  await submit(page, "user", "")
  await shows(page, "h2, p, li", ...rooms, "ended")
  // Chromium logs each request that has failed while the server was down.
  assert.deepStrictEqual(
    page.errors.filter((error) => !/^(Failed to load resource|WebSocket connection)/.test(error)),
    []
  )
  for (const server of [first, second]) assert.notMatch(server.output().replaceAll(knownError, ""), /warn|error/i)
}

/** Lets the page's copy of Sworm start the node for the routes' copy, and then the other way round. */
const assertCopiesCooperate = async (line: string): Promise<void> => {
  const renderedCount = async () => /<h1>(\d+)/.exec(await (await fetch(url)).text())?.[1]
  const first = await serve(line)
  assert.strictEqual(await renderedCount(), "0")
  await compileRoutes(["/copy"])
  await assertClientWorks("/copy", "http")
  await first.stop("SIGINT")
  const second = await serve(line)
  await compileRoutes(["/chats/openapi.json"])
  await assertClientWorks("/chats", "http")
  assert.strictEqual(await renderedCount(), "0")
  for (const server of [first, second]) assert.notMatch(server.output(), /warn|error/i)
}

vi.setConfig({ testTimeout: timeout_ms, hookTimeout: timeout_ms })

needing(onNode, withChromium).describe("the examples of the page on frameworks", () => {
  beforeAll(async () => {
    await once(emptyRegistry.listen(0, "127.0.0.1"), "listening")
    installPackage()
    sh("package", `rm *.ts && npm install --save-exact --no-audit ${packages.join(" ")}`)
    writeProject(folder, port)
    run("vite build")
  })
  beforeEach(() => void sh("package", "rm -f chat.db* kit/chat.db*"))
  afterAll(() => void emptyRegistry.close())

  it.for([
    ["Hono on Node", "node hono.ts"],
    ["Hono on Deno", "deno run -A hono-deno.js"],
    ["Hono on Bun", "bun hono-bun.js"],
    ["Express", "node express.ts"]
  ])("%s serves the chat over a WebSocket", ([, line]) => assertChatWorks(line!, { hasWebSockets: true }))

  it.for([
    ["Fastify", "node fastify.ts"],
    ["Elysia", "bun elysia.ts"]
  ])("%s serves a call, a view and a room over both protocols, and closes on SIGTERM", async ([, line]) => {
    const server = await serve(line!)
    for (const protocol of ["websocket", "http"]) await assertClientWorks("/chats", protocol)
    assert.strictEqual(await server.stop("SIGTERM"), 0)
  })

  it.for(["node", "deno run -A", "bun"])(
    "The recipe for draining serves requests after SIGTERM with %s",
    async (runtime) => {
      const server = await serve(`${runtime} graceful.ts`)
      const untilReadyIs = (status: number) =>
        vi.waitUntil(async () => (await fetch(`${url}/ready`)).status === status, { timeout: 60_000 })
      await untilReadyIs(200)
      for (const protocol of ["websocket", "http"]) await assertClientWorks("/chats", protocol)
      const exitCode = server.stop("SIGTERM")
      await untilReadyIs(503)
      assert.strictEqual(await (await fetch(`${url}/count`)).text(), "0")
      assert.strictEqual(await exitCode, 0)
    }
  )

  it("Vite serves the chat over a WebSocket", () => assertChatWorks(VITE, { hasWebSockets: true, isDevelopment: true }))

  it("Vite runs an edited handler on the existing state", async () => {
    const server = await serve(VITE)
    const page = await openAs("ada")
    await assertViewsFollow(page, "old")
    await page.evaluate("globalThis.isFirstLoad = true")
    onTestFinished(() => writeFileSync(join(folder, "chats.ts"), manualFiles["chats.ts"]!))
    writeFileSync(join(folder, "chats.ts"), manualFiles["chats.ts"]!.replace(": ${text}", " says ${text}"))
    await until("Vite restarts", () => server.output().includes("server restarted"))
    await page.until(`!globalThis.isFirstLoad && document.querySelector("p")`)
    await submit(page, "text", "new")
    await shows(page, "p", "bot: old", "ada says new")
  })

  describe("SvelteKit", () => {
    const cwd = join(folder, "kit")
    beforeAll(() => void sh("package/kit", isolated("DATABASE_URL=build.db vite build")))

    it("starts no node during the build", () => assert.isFalse(existsSync(join(cwd, "build.db"))))
    it("accepts the types of the hooks", () => void run(`node ${tsc} --project kit`))
    it("serves the chat over a WebSocket", () =>
      assertChatWorks(`HOST=127.0.0.1 PORT=${port} ORIGIN=${url} node server.js`, { cwd, hasWebSockets: true }))
    it("serves the chat over HTTP in development", () =>
      assertChatWorks(VITE, {
        cwd,
        hasWebSockets: false,
        isDevelopment: true,
        // SvelteKit's `getRequest` throws this error if a client disconnects while Vite is still loading the hooks.
        knownError: "TypeError: Response body object should not be disturbed or locked"
      }))
  })

  describe("next dev", () => {
    it("serves the chat over HTTP", () => assertChatWorks(NEXT_DEV, { hasWebSockets: false, isDevelopment: true }))
    it("shares one node between pages and route handlers", () => assertCopiesCooperate(NEXT_DEV))
  })

  describe("next build", () => {
    beforeAll(() => void run("DATABASE_URL=build.db next build"))

    it("starts no node, which only the first request does", async () => {
      await serve(`DATABASE_URL=build.db ${NEXT_START}`)
      assert.isFalse(existsSync(join(folder, "build.db")))
      assert.strictEqual((await fetch(`${url}/chats/openapi.json`)).status, 200)
      assert.isTrue(existsSync(join(folder, "build.db")))
    })
    it("serves the chat over HTTP", () => assertChatWorks(NEXT_START, { hasWebSockets: false }))
    it("shares one node between pages and route handlers", () => assertCopiesCooperate(NEXT_START))

    needing(withPostgres).live(
      "leaves a PostgreSQL database untouched, and then serves the chat on it",
      () =>
        Effect.gen(function* () {
          const database = (yield* startServer()).url
          const countTables = () => Number(psql(database, "SELECT count(*) FROM pg_stat_user_tables"))
          sh("package", `npm install --save-exact --no-audit ${pinned("@effect/sql-pg")}`)
          run(`DATABASE_URL=${database} next build`)
          assert.strictEqual(countTables(), 0)
          yield* Effect.promise(() =>
            assertChatWorks(`DATABASE_URL=${database} ${NEXT_START}`, { hasWebSockets: false })
          )
          assert.isAbove(countTables(), 0)
        })
    )
  })
})
