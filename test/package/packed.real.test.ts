// Installs the packed package as the manual says, and runs, type-checks and bundles programs with it. Needs npm's registry.
import { assert, beforeAll, describe, it } from "vitest"
import { type ChildProcess, spawn } from "node:child_process"
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { delimiter, join } from "node:path"
import process from "node:process"
import { gzipSync } from "node:zlib"
import { root } from "../../scripts/run.ts"
import { Browser, withChromium } from "../support/browser.ts"
import { needing, onNode } from "../support/needs.ts"
import {
  blocksOf,
  commandOf,
  declared,
  PRINTS_42,
  PRINTS_COUNT,
  RELEASED_TUTORIAL,
  timeout_ms,
  tsc,
  tsconfig,
  useProjects
} from "./projects.ts"

const { assertCounts, folder, installPackage, place, runtimes, sh, writeTutorial } = useProjects()

const [clustered = "", terminals = ""] = blocksOf("docs/start.md", "Run three nodes", RELEASED_TUTORIAL)
/** Replaces the page's ports, which other programs may use. */
const ours = (text: string): string => text.replaceAll(/\b410([0-2])\b/g, `${2900 + process.pid % 100}$1`)
/** Commands of the page, one for each terminal and runtime. */
const commands = ours(terminals).trim().split("\n")

needing(onNode).describe("[U6] the packed package", () => {
  beforeAll(() => {
    installPackage()
    mkdirSync(join(place, "package/nodes"))
    writeFileSync(join(place, "package/nodes/counter.ts"), declared)
    writeFileSync(join(place, "package/nodes/node.ts"), ours(clustered))
  }, timeout_ms)

  it("has what its page on a package registry needs", () => {
    const read = (file: string): string => readFileSync(join(place, "package/node_modules/@sworm/sworm", file), "utf8")
    const { keywords, repository } = JSON.parse(read("package.json")) as Record<string, unknown>
    assert.isNotEmpty(keywords)
    assert.include(read("README.md"), "npm install @sworm/sworm effect")
    assert.include(read("README.md"), "deno add npm:@sworm/sworm npm:effect")
    assert.notMatch(read("README.md"), /not on npm|clone|npm run d|\.\/sworm/)
    if (repository === undefined) assert.notMatch(read("README.md"), /\]\((?!#|https:)|^!/m)
    for (const file of ["CHANGELOG.md", "docs/backends.md"]) assert.isNotEmpty(read(file))
    assert.notInclude(read("mod.js"), "sourceMappingURL")
  })

  describe("the setup on SQLite, without the package for PostgreSQL", () => {
    const app = "package/setup"
    beforeAll(() => {
      writeTutorial(app)
      sh("package", "npm install --save-dev @types/node@26")
      assert.isFalse(existsSync(join(place, "package/node_modules/@effect/sql-pg")))
    }, timeout_ms)

    it("survives kill -9", () => assertCounts(app, "node one.ts", "deno run -A one.ts", "bun one.ts"), timeout_ms)

    it("has no type errors", () => {
      writeFileSync(join(place, app, "tsconfig.json"), tsconfig)
      sh(app, `node ${tsc} --skipLibCheck false`)
    }, timeout_ms)

    it.each([
      ["esbuild", `${join(root, "node_modules/.bin/esbuild")} --bundle --format=esm --platform=node`, "node"],
      ["bun", "bun build --target=bun", "bun --no-install"]
    ])("is bundled by %s", (name, bundle, runtime) => {
      sh(app, `${bundle} one.ts --outfile=../../by-${name}/one.mjs`)
      assertCounts(`by-${name}`, `${runtime} one.mjs`, `${runtime} one.mjs`)
    }, timeout_ms)
  })

  it.each([
    ["esbuild", "--bundle --platform=node --minify --outfile=OUT/main.cjs"],
    ["rolldown", "--platform node --format cjs --dir OUT --entry-file-names main.cjs"]
  ])("runs as a server that %s has bundled as CommonJS", (bundler, options) => {
    const app = folder(`package/${bundler}`)
    copyFileSync(join(root, "test/package/bundled.ts"), join(place, app, "main.ts"))
    // No package is installed around the bundle.
    const out = folder(`commonjs-${bundler}`)
    sh(app, `${join(root, "node_modules/.bin", bundler)} main.ts ${options.replace("OUT", join(place, out))}`)
    assert.match(sh(out, "node main.cjs"), PRINTS_COUNT)
  }, timeout_ms)

  it("installs no package that has an install script, at which pnpm would fail", () => {
    assert.notInclude(readFileSync(join(place, "package/package-lock.json"), "utf8"), "hasInstallScript")
  })

  it.each(["node", "deno run -A", "bun"])("runs the first example by `%s`, with the newest effect", (command) => {
    assert.match(sh("package", `${command} counter.ts`), PRINTS_42)
  }, timeout_ms)

  it("forms a cluster with one node on each runtime", async () => {
    const running: Array<ChildProcess> = []
    try {
      assert.lengthOf(commands, 3)
      for (const [at, command] of commands.entries()) {
        const child = spawn("sh", ["-c", `exec ${command}`], {
          cwd: join(place, "package/nodes"),
          env: { ...process.env, PATH: `${runtimes}${delimiter}${process.env["PATH"]}` }
        })
        running.push(child)
        let shows = ""
        for (const stream of [child.stdout, child.stderr]) {
          stream.on("data", (data: Uint8Array) => shows += String(data))
        }
        const said = at < 2 ? /is ready/ : /^hello on .+: 1$/m
        for (const since = Date.now(); !said.test(shows); await new Promise((resolve) => setTimeout(resolve, 50))) {
          if (child.exitCode !== null || Date.now() - since > 60_000) assert.fail(`${command} shows:\n${shows}`)
        }
      }
    } finally {
      for (const child of running) child.kill("SIGKILL")
    }
  }, timeout_ms)

  it("[U8] can be bundled without the parts that a program doesn't use", () => {
    folder("bundle")
    const esbuild = `${join(root, "node_modules/.bin/esbuild")} --bundle --format=esm --platform=node`
    const cluster = readFileSync(join(root, "test/package/pair.ts"), "utf8")
    writeFileSync(join(place, "package/pair.ts"), cluster)
    sh("package", `${esbuild} pair.ts --outfile=../bundle/pair.mjs`)
    for (const command of ["node", "deno run -A", "bun"]) {
      assert.match(sh("bundle", `${command} pair.mjs`), /^2 members$/m, command)
    }
    writeFileSync(
      join(place, "package/type.ts"),
      `import { Process } from "@sworm/sworm"\nProcess.make("A", { protocol: [] })`
    )
    const others = ["effect", "effect/*", "ws"].map((name) => `--external:${name}`).join(" ")
    sh("package", `${esbuild} ${others} type.ts --outfile=../bundle/type.mjs`)
    // The limit has room for `Process.make`, its check of options and the errors, but not for the engine.
    assert.isBelow(statSync(join(place, "bundle/type.mjs")).size, 20_000)
  }, timeout_ms)

  describe("the typed client in a page", () => {
    const bundleIn = (project: string): void => {
      const web = join(project, "web")
      cpSync(join(root, "test/package/web"), join(place, web), { recursive: true })
      const [esbuild, rolldown] = ["esbuild", "rolldown"].map((name) => join(root, "node_modules/.bin", name))
      const bundle = `${esbuild} page.ts --bundle --minify --format=esm --platform=browser`
      sh(web, `${bundle} --outfile=esbuild.js && ${bundle} --external:effect --outfile=own.js`)
      sh(web, `${rolldown} page.ts --minify --format esm --platform browser --file rolldown.js`)
    }

    beforeAll(() => bundleIn("package"), timeout_ms)

    // Most of a page is effect, so a new release of effect would change the outcome for the same commit.
    it("is small with the locked version of effect", () => {
      const installed = "node_modules/@sworm/sworm"
      cpSync(join(place, "package", installed), join(place, "locked", installed), { recursive: true })
      for (const name of ["effect", "ws"]) {
        symlinkSync(join(root, "node_modules", name), join(place, "locked/node_modules", name))
      }
      bundleIn("locked")
      const sizeOf = (file: string): number => gzipSync(readFileSync(join(place, "locked/web", file))).byteLength
      // without effect, whose `RpcClient` it does without
      assert.isBelow(sizeOf("own.js"), 18_500)
      assert.isBelow(sizeOf("esbuild.js"), 177_500)
      assert.isBelow(sizeOf("rolldown.js"), 60_500)
    })

    needing(withChromium).it("calls, reads streams, and reaches no server of another origin", async () => {
      const servers: Array<ChildProcess> = []
      const browser = await Browser.start()
      try {
        const serve = (): Promise<string> => {
          const server = spawn(commandOf("node"), ["server.ts"], { cwd: join(place, "package/web") })
          servers.push(server)
          return new Promise((resolve, reject) => {
            server.stdout.once("data", (url) => resolve(String(url).trim()))
            server.stderr.once("data", (error) => reject(new Error(String(error))))
            server.once("exit", () => reject(new Error("the server has ended")))
          })
        }
        const [own, other] = [await serve(), await serve()]
        const titleOf = async (path: string): Promise<string> => {
          const page = await browser.open(`${own}/${path}`)
          await page.until(`document.title !== ""`)
          return page.evaluate("document.title")
        }
        for (const bundler of ["esbuild", "rolldown"]) {
          const results = { said: "hello", error: "Rude", streams: 8, beside: "beside" }
          assert.deepStrictEqual(JSON.parse(await titleOf(bundler)), results)
        }
        assert.strictEqual(await titleOf(`esbuild?url=${other}/rooms`), "Unreachable")
      } finally {
        for (const server of servers) server.kill("SIGKILL")
        await browser.close()
      }
    }, timeout_ms)
  })
})
