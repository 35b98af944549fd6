// Installs Sworm as the README and the tutorial say, in empty folders outside the checkout, and runs the first example.
// Then checks types and bundles. Needs npm's registry.
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { type ChildProcess, spawn, spawnSync } from "node:child_process"
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, join } from "node:path"
import process from "node:process"
import { gzipSync } from "node:zlib"
import { root } from "../../scripts/run.ts"
import { findRuntime, type RuntimeName } from "../../scripts/runtimes.ts"
import { Browser, withChromium } from "../support/browser.ts"
import { needing } from "../support/needs.ts"
import { folderOfNode, withNode } from "../support/oldNodes.ts"

const timeout_ms = 600_000
const onNode20 = needing(withNode("20"))

/** The code blocks of a section. */
const blocksOf = (page: string, title: string): ReadonlyArray<string> => {
  const section = new RegExp(`^#+ ${title}\n(.*?)(?:^## |(?!.))`, "ms").exec(
    readFileSync(join(root, page), "utf8")
  )![1]!
  return [...section.matchAll(/```[^\n]*\n(.*?)```/gs)].map(([, text]) => text!)
}
const counter = /```ts\n(\/\/ file: counter\.ts\n.*?)```/s.exec(readFileSync(join(root, "README.md"), "utf8"))![1]!
const [, fromUrl = ""] = blocksOf("README.md", "Install")
const [fromPackage = ""] = blocksOf("docs/install.md", "Build the package once")
const [forDeno = "", forBun = ""] = blocksOf("docs/install.md", "Import mod.ts")
const [tsconfig = ""] = blocksOf("docs/install.md", "Check the types")
const [counting = ""] = blocksOf("docs/start.md", "Use it in one program")

const [declared = ""] = blocksOf("docs/start.md", "Declare a process type")
const [clustered = "", terminals = ""] = blocksOf("docs/start.md", "Run three nodes")
/** Replaces the page's ports, which other programs may use. */
const ours = (text: string): string => text.replaceAll(/\b410([0-2])\b/g, `${2900 + process.pid % 100}$1`)
/** Commands of the page, one for each terminal and runtime. */
const commands = ours(terminals).trim().split("\n")
/** `npm install`, as it stands in a block. */
const installOf = (block: string): string => block.split("\n").find((line) => line.startsWith("npm install"))!

/** The oldest release that the package allows. This repository is developed with the newest, which people get. */
const oldest = (JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly peerDependencies: Readonly<Record<string, string>>
}).peerDependencies["effect"]!.replace("^", "")

const place = mkdtempSync(join(tmpdir(), "sworm-install-"))
const commandOf = (name: RuntimeName): string => findRuntime(name)!.command
const runtimes = join(place, "bin")

/**
 * Runs a command line in a folder, and returns its output. `node`, `deno` and `bun` are the runtimes of these tests.
 */
const sh = (folder: string, line: string, path = runtimes): string => {
  const { error, status, stderr, stdout } = spawnSync("sh", ["-ec", line], {
    cwd: join(place, folder),
    encoding: "utf8",
    timeout: timeout_ms,
    // uses cached metadata of the registry, since requests take most of the time
    env: { ...process.env, npm_config_prefer_offline: "true", PATH: `${path}${delimiter}${process.env["PATH"]}` }
  })
  assert.strictEqual(status, 0, `${line}\n${stdout}\n${stderr}\n${error ?? ""}`)
  return stdout
}

/** The output of the first example: the setup's one line, and the count. */
const PRINTS_42 = /^.*Sworm runs as one node.*\n42\n$/

/** A new folder with the first example in it. */
const folder = (name: string): string => {
  mkdirSync(join(place, name))
  writeFileSync(join(place, name, "counter.ts"), counter)
  return name
}

const tsc = join(root, "node_modules/ts7/bin/tsc")

/** Writes the tutorial's first program, which here kills itself after one call, and the README's. */
const writeTutorial = (folder: string, edit = (text: string): string => text): void => {
  const killed = counting.replace(/yield\* Effect\.sleep.*/, 'process.kill(process.pid, "SIGKILL")')
  mkdirSync(join(place, folder))
  for (const [name, text] of Object.entries({ "counter.ts": declared, "one.ts": killed, "readme.ts": counter })) {
    writeFileSync(join(place, folder, name), edit(text))
  }
}

/** Each command continues the count of the one before, and logs no warning. */
const assertCounts = (folder: string, ...commands: ReadonlyArray<string>): void =>
  commands.forEach((command, at) => {
    const output = sh(folder, `NO_COLOR=1 ${command} || test $? = 137`)
    assert.match(output, new RegExp(`^${at + 1} \\(try`, "m"), command)
    assert.notInclude(output, "WARN", command)
  })

const byPath = (program: string): string =>
  program.replace('"@sworm/sworm"', '"../sworm/mod.ts"').replace(
    /"@sworm\/sworm\/(\w+)"/g,
    '"../sworm/adapters/$1/mod.ts"'
  )

beforeAll(() => {
  mkdirSync(runtimes)
  for (const name of ["node", "deno", "bun"] as const) symlinkSync(commandOf(name), join(runtimes, name))
})

afterAll(() => rmSync(place, { recursive: true, force: true }), timeout_ms)

describe.each(["fresh", "installed"])("mod.ts, from outside a clone that is %s", (clone) => {
  beforeAll(() => {
    sh("", `git clone --quiet "file://${root}" ${clone}/sworm`)
    if (clone === "installed") symlinkSync(join(root, "node_modules"), join(place, clone, "sworm/node_modules"))
  }, timeout_ms)

  it("runs in Deno, with one copy of effect and no type errors", () => {
    const app = `${clone}/deno`
    writeTutorial(app, byPath)
    sh(app, `${forDeno}deno check one.ts readme.ts`)
    assertCounts(app, "deno run -A one.ts", "deno run -A one.ts")
  }, timeout_ms)

  it("runs in Bun likewise, and warns of the second copy that an import by path loads", () => {
    const app = `${clone}/bun`
    writeTutorial(app)
    writeFileSync(join(place, app, "tsconfig.json"), tsconfig)
    sh(app, `${forBun}node ${tsc}`)
    assert.match(sh(app, `bun -p 'require.resolve("@sworm/sworm")'`), /sworm\/mod\.ts$/m)
    assertCounts(app, "bun one.ts", "bun one.ts")
    writeFileSync(join(place, app, "readme.ts"), byPath(counter))
    assert.include(sh(app, "bun readme.ts"), "two copies of the package effect")
  }, timeout_ms)

  it.each([
    ["deno", `${forDeno}deno check all.ts 2>&1`, "deno bundle --platform browser --minify page.ts --output page.js"],
    [
      "bun",
      `bun init -y\n${forBun.replace(/^echo .*/, "")}bun add react @types/react preact\nnode ${tsc}`,
      "bun build --minify page.ts --outfile page.js"
    ]
  ])("has types for the default settings of %s, and bundles a page without the server", (runtime, check, bundle) => {
    const app = folder(`${clone}/all-${runtime}`)
    const { exports } = JSON.parse(readFileSync(join(root, "deno.json"), "utf8")) as { readonly exports: object }
    const all = Object.keys(exports).map((path, at) => `export * as entry${at} from "@sworm/sworm${path.slice(1)}"`)
    const page = [
      'import { Process } from "@sworm/sworm"',
      'import * as Remote from "@sworm/sworm/remote"',
      "console.log(Process.make, Remote.client)"
    ]
    writeFileSync(join(place, app, "all.ts"), all.join("\n"))
    writeFileSync(join(place, app, "page.ts"), page.join("\n"))
    assert.notInclude(sh(app, check), "Linked package ignored")
    sh(app, bundle)
    assert.notInclude(readFileSync(join(place, app, "page.js"), "utf8"), "sworm_states_lost")
  }, timeout_ms)
})

describe("[U6] the installed package", () => {
  beforeAll(() => {
    sh("", `git clone --quiet "file://${root}" sworm`)
    // as `npm ci` would leave it
    symlinkSync(join(root, "node_modules"), join(place, "sworm/node_modules"))
    sh(folder("package"), `npm init -y && npm pkg set type=module && ${fromPackage}`)
    mkdirSync(join(place, "package/nodes"))
    writeFileSync(join(place, "package/nodes/counter.ts"), declared)
    writeFileSync(join(place, "package/nodes/node.ts"), ours(clustered))
  }, timeout_ms)

  it("is fit for a registry's page", () => {
    const read = (file: string): string => readFileSync(join(place, "package/node_modules/@sworm/sworm", file), "utf8")
    const { keywords, repository } = JSON.parse(read("package.json")) as Record<string, unknown>
    assert.isNotEmpty(keywords)
    assert.include(read("README.md"), "npm install @sworm/sworm effect")
    assert.include(read("README.md"), "deno add npm:@sworm/sworm npm:effect && deno run")
    assert.notMatch(read("README.md"), /not on npm|clone|npm run d/)
    if (repository === undefined) assert.notMatch(read("README.md"), /\]\((?!#|https:)/)
    for (const file of ["CHANGELOG.md", "docs/setup.md"]) assert.isNotEmpty(read(file))
    assert.notInclude(read("mod.js"), "sourceMappingURL")
  })

  describe("the setup on SQLite, without the package for PostgreSQL", () => {
    const app = "package/setup"
    beforeAll(() => {
      writeTutorial(app)
      sh("package", "npm install --save-dev @types/node@24")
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

  it.each(["node", "deno run -A", "bun"])("runs the first example by `%s`, with the newest effect", (command) => {
    assert.match(sh("package", `${command} counter.ts`), PRINTS_42)
  }, timeout_ms)

  it("makes three nodes that talk, one on each runtime", async () => {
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

  onNode20.it("runs compiled and bundled on Node 20, and names the required version on older ones", () => {
    const esbuild = `${join(root, "node_modules/.bin/esbuild")} --format=esm --platform=node`
    copyFileSync(join(root, "test/package/pair.ts"), join(place, "package/pair.ts"))
    sh("package", `${esbuild} counter.ts --outfile=counter.mjs && ${esbuild} --bundle pair.ts --outfile=../pair.mjs`)
    const node = folderOfNode("20")
    assert.match(sh("package", "node --version", node), /^v20\./)
    assert.match(sh("package", "node counter.mjs", node), PRINTS_42)
    assert.match(sh("", "node pair.mjs", node), /^2 members$/m)
    assert.include(sh("sworm", "node scripts/task.mjs sim -- --seeds 1", node), "1 passed, 0 failed")
    // an older one is imitated: all that Sworm asks for is its version
    const older =
      `--import 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "18.20.4" })'`
    for (const program of ["package/counter.mjs", "pair.mjs"]) {
      const said = sh("", `node ${older} ${program} 2>&1 || true`, node)
      assert.match(said, /Invalid runtime: Node 18\.20\.4 is too old: use 20 or later$/m)
    }
  }, timeout_ms)

  it("runs on the first releases of Deno 2 and Bun 1.2", () => {
    sh(folder("oldest"), "npm init -y && npm install deno@2.0.0 bun@1.2.0")
    const oldest = join(place, "oldest/node_modules/.bin")
    for (const command of ["deno run -A", "bun"]) {
      assert.match(sh("package", `${command} pair.ts`, oldest), /^2 members$/m, command)
    }
  }, timeout_ms)

  it("runs it on Bun", () => {
    folder("bun")
    sh("bun", installOf(fromPackage).replace("npm install", "bun add"))
    assert.match(sh("bun", "bun counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("runs it on Deno, which takes the sources", () => {
    folder("deno")
    sh("deno", forDeno)
    assert.match(sh("deno", "deno run -A --quiet counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("is built by npm when it is installed from the repository's URL", () => {
    assert.match(sh(folder("url"), fromUrl), /^42$/m)
    assert.match(sh("url", "npx --no-install sworm --version"), /^sworm v/)
  }, timeout_ms)

  onNode20.it("is built likewise with Node 20, which runs no TypeScript", () => {
    const line = `npm init -y && ${installOf(fromUrl)}\nnpx --no-install sworm --version`
    assert.match(sh(folder("url20"), line, folderOfNode("20")), /^sworm v/m)
  }, timeout_ms)

  it("is installed from the repository's URL by Bun", () => {
    folder("bun-url")
    sh("bun-url", installOf(fromUrl).replace("npm install", "bun add"))
    assert.match(sh("bun-url", "bun counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("isn't packed if it would not run", () => {
    const { status, stderr } = spawnSync("npm", ["pack"], { cwd: join(place, "sworm"), encoding: "utf8" })
    assert.notStrictEqual(status, 0)
    assert.include(stderr, "npm pack ./dist")
  }, timeout_ms)

  it("[U7] has correct types, and works with the newest and the oldest supported effect", () => {
    const program = "test/types/api.test-d.ts"
    copyFileSync(join(root, program), join(place, "package/api.ts"))
    copyFileSync(join(root, "test/package/conform.ts"), join(place, "package/conform.ts"))
    sh("package", "npm install --save-dev @types/node@24")
    const everyWay = [["nodenext", "nodenext"], ["esnext", "bundler"]]
    for (const [version, settings] of [["latest", everyWay], [oldest, everyWay.slice(0, 1)]] as const) {
      sh("package", `npm install effect@${version}`)
      for (const [module, moduleResolution] of settings) {
        const compilerOptions = {
          ...{
            target: "es2022",
            module,
            moduleResolution,
            lib: ["es2023", "esnext.disposable", "dom"],
            types: ["node"]
          },
          ...{ strict: true, noEmit: true, skipLibCheck: false, allowImportingTsExtensions: true }
        }
        writeFileSync(
          join(place, "package/tsconfig.json"),
          JSON.stringify({ compilerOptions, include: ["*.ts"] })
        )
        sh("package", `node ${tsc} --project .`)
      }
    }
    // all other tests run with the newest
    assert.match(sh("package", "node conform.ts"), /^\d{2} passed, 0 failed$/m)
  }, timeout_ms)

  it("runs workflows with the oldest effect that the manual names for them", () => {
    const manual = readFileSync(join(root, "docs/workflows.md"), "utf8")
    const [, version] = /needs `effect`\s+([\d.]+) or later/.exec(manual)!
    sh("package", `npm install effect@${version}`)
    const programs = [...manual.matchAll(/^```ts\n(.*?)^```/gms)].map(([, program]) => program!)
    const printed = programs.flatMap((program) => {
      const [, expected] = /\/\/ prints: (.*)/.exec(program) ?? []
      if (expected === undefined) return []
      writeFileSync(join(place, "package/workflow.mts"), program)
      return [[sh("package", "node workflow.mts").trim().split("\n").at(-1), expected]]
    })
    assert.isAbove(printed.length, 1)
    for (const [actual, expected] of printed) assert.strictEqual(actual, expected)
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
    const others = ["effect", "effect/*", "msgpackr", "ws"].map((name) => `--external:${name}`).join(" ")
    sh("package", `${esbuild} ${others} type.ts --outfile=../bundle/type.mjs`)
    // the limit has room for `Process.make` and its check of options, but not for the engine
    assert.isBelow(statSync(join(place, "bundle/type.mjs")).size, 7000)
  }, timeout_ms)

  describe("the typed client in a page", () => {
    const sizeOf = (file: string): number => gzipSync(readFileSync(join(place, "package/web", file))).byteLength

    beforeAll(() => {
      cpSync(join(root, "test/package/web"), join(place, "package/web"), { recursive: true })
      const [esbuild, rolldown] = ["esbuild", "rolldown"].map((name) => join(root, "node_modules/.bin", name))
      const bundle = `${esbuild} page.ts --bundle --minify --format=esm --platform=browser`
      sh("package/web", `${bundle} --outfile=esbuild.js && ${bundle} --external:effect --outfile=own.js`)
      sh("package/web", `${rolldown} page.ts --minify --format esm --platform browser --file rolldown.js`)
    }, timeout_ms)

    it("is small", () => {
      // without effect, whose `RpcClient` it does without
      assert.isBelow(sizeOf("own.js"), 15_000)
      assert.isBelow(sizeOf("esbuild.js"), 170_000)
      assert.isBelow(sizeOf("rolldown.js"), 54_000)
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
