// Nightly only.
// Installs Sworm as the manual of 0.5.0 says and as a package, and runs the package with the oldest supported runtimes and
// the oldest supported effect. Needs npm's registry.
import { assert, beforeAll, it } from "vitest"
import { spawnSync } from "node:child_process"
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { delimiter, join } from "node:path"
import process from "node:process"
import { root } from "../../scripts/run.ts"
import { MINIMUM_VERSIONS } from "../../src/util/runtime.ts"
import { needing, onNode } from "../support/needs.ts"
import { oldestRuntimes } from "../support/oldestRuntimes.ts"
import { folderOfNode, withNode } from "../support/oldNodes.ts"
import {
  blocksOf,
  commandOf,
  counter,
  fromPackage,
  PRINTS_42,
  PRINTS_COUNT,
  readmeCommands,
  readmeFiles,
  RELEASED,
  timeout_ms,
  tsc,
  tsconfig,
  useEsModules,
  useProjects
} from "./projects.ts"

const { assertCounts, assertRunsInTwoTerminals, folder, installPackage, place, sh, writeFiles, writeTutorial } =
  useProjects()

const OLDEST_NODE = MINIMUM_VERSIONS.Node
const UNSUPPORTED_NODE = "24"
const onUnsupportedNode = needing(withNode(UNSUPPORTED_NODE))
const REFUSAL = new RegExp(`Node ${UNSUPPORTED_NODE}\\S+ is not supported\\. Sworm needs Node ${OLDEST_NODE} or later`)

const PRINTS_HELLO = /^Hello from lobby$/m

const [readmeForDeno = "", readmeForBun = "", fromUrl = ""] = blocksOf("README.md", "Install", RELEASED)
const [forDeno = "", forBun = ""] = blocksOf("docs/install.md", "Import mod.ts", RELEASED)
const [, builtForDeno = "", builtForBun = "", settingsForDeno = ""] = blocksOf(
  "docs/install.md",
  "Build the package once"
)
/** `npm install`, as it stands in a block. */
const installOf = (block: string): string => block.split("\n").find((line) => line.startsWith("npm install"))!

const { peerDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly peerDependencies: Readonly<Record<string, string>>
}
/** The oldest release that the package allows. This repository is developed with the newest, which people get. */
const oldest = peerDependencies["effect"]!.replace("^", "")

const entries = Object.keys(JSON.parse(readFileSync(join(root, "deno.json"), "utf8")).exports)
  .map((path) => `@sworm/sworm${path.slice(1)}`)

const byPath = (program: string): string =>
  program.replace('"@sworm/sworm"', '"../sworm/mod.ts"').replace(
    /"@sworm\/sworm\/(\w+)"/g,
    '"../sworm/adapters/$1/mod.ts"'
  )

for (const clone of ["fresh", "installed"]) {
  needing(onNode).describe(`mod.ts, from outside a clone that is ${clone}`, () => {
    beforeAll(() => {
      sh("", `git clone --quiet "file://${root}" ${clone}/sworm`)
      if (clone === "installed") {
        symlinkSync(join(root, "node_modules"), join(place, clone, "sworm/node_modules"))
      }
    }, timeout_ms)

    it("runs in Deno, with one copy of effect and no type errors", () => {
      const app = `${clone}/deno`
      writeTutorial(app, byPath)
      sh(app, `${forDeno}deno check one.ts readme.ts`)
      assertCounts(app, "deno run -A one.ts", "deno run -A one.ts")
    }, timeout_ms)

    it("runs in Bun, and warns if an import by path loads a second copy of effect", () => {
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
        `bun init -y\n${forBun.replace(/^echo .*/, "")}bun add react @types/react preact yjs y-protocols\nnode ${tsc}`,
        "bun build --minify page.ts --outfile page.js"
      ]
    ])("has types for the default settings of %s, and bundles a page without the server", (runtime, check, bundle) => {
      const app = folder(`${clone}/all-${runtime}`)
      const all = entries.map((entry, at) => `export * as entry${at} from "${entry}"`)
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
}

needing(withNode(OLDEST_NODE)).it(
  `the README's commands work with Node ${OLDEST_NODE}, and keep the settings`,
  async () => {
    const [app, node] = ["oldest-node/app", folderOfNode(OLDEST_NODE)]
    const settings = { name: "mine", type: "commonjs" }
    sh("", `git clone --quiet "file://${root}" oldest-node/sworm`)
    writeFiles(app, [...readmeFiles, ["package.json", JSON.stringify(settings)]])
    sh(app, readmeCommands.node.install, node)
    assert.deepInclude(JSON.parse(readFileSync(join(place, app, "package.json"), "utf8")), settings)

    // The install page tells a CommonJS project to use the extension `.mts`.
    const asMts = (text: string): string => text.replaceAll(/\.ts\b/g, ".mts")
    writeFiles(app, [...readmeFiles].map(([file, code]) => [asMts(file), asMts(code)]))
    assert.match(sh(app, asMts(readmeCommands.node.test), node), /\bpass 1\b/)

    assert.match(sh(app, `${useEsModules}\n${readmeCommands.node.test}`, node), /\bpass 1\b/)
    await assertRunsInTwoTerminals(app, readmeCommands.node.run, `${node}${delimiter}${process.env["PATH"]}`)
  },
  timeout_ms
)

needing(onNode).it("a clone that Deno has installed without npm can run TypeDoc", () => {
  sh("", `git clone --quiet "file://${root}" only-deno`)
  const deno = `PATH=/nowhere "${commandOf("deno")}" run -A`
  sh("only-deno", `${deno} scripts/task.mjs sworm --version`)
  assert.match(sh("only-deno", `${deno} node_modules/typedoc/bin/typedoc --version`), /^TypeDoc \d/m)
}, timeout_ms)

needing(onNode).describe("[U6] the installed package", () => {
  beforeAll(installPackage, timeout_ms)

  onUnsupportedNode.it("runs compiled and bundled, and names the required version on an older Node", () => {
    const esbuild = `${join(root, "node_modules/.bin/esbuild")} --format=esm --platform=node`
    copyFileSync(join(root, "test/package/pair.ts"), join(place, "package/pair.ts"))
    sh("package", `${esbuild} counter.ts --outfile=counter.mjs && ${esbuild} --bundle pair.ts --outfile=../pair.mjs`)
    assert.match(sh("package", "node counter.mjs"), PRINTS_42)
    assert.match(sh("", "node pair.mjs"), /^2 members$/m)
    for (const program of ["package/counter.mjs", "pair.mjs", "sworm/scripts/task.mjs test"]) {
      assert.match(sh("", `! node ${program} 2>&1`, folderOfNode(UNSUPPORTED_NODE)), REFUSAL)
    }
  }, timeout_ms)

  for (const { install, name, need, version } of oldestRuntimes) {
    needing(need).it(`runs on ${name} ${version}, which can import each module`, () => {
      copyFileSync(join(root, "test/package/pair.ts"), join(place, "package/pair.ts"))
      const [path, run] = [install(join(place, `runtime-${name}`)), name === "deno" ? "deno run -A" : name]
      assert.match(sh("package", `${run} pair.ts`, path), /^2 members$/m)
      const imports = entries.filter((entry) => !/(react|yjs)$/.test(entry)).map((entry) => `import "${entry}"`)
      writeFiles("package", [["entries.mjs", imports.join("\n")]])
      sh("package", `${run} entries.mjs`, path)
    }, timeout_ms)
  }

  it("runs as a server that webpack has bundled", () => {
    const app = folder("package/webpack")
    const esbuild = join(root, "node_modules/.bin/esbuild")
    sh(app, `${esbuild} ${join(root, "test/package/bundled.ts")} --outfile=main.js`)
    sh(app, `echo '{ "type": "module" }' > package.json && npm install webpack@5`)
    const output = { path: join(place, folder("by-webpack")), filename: "main.cjs" }
    const config = { mode: "production", target: "node", entry: "./main.js", output, optimization: { minimize: false } }
    const report = "(error, stats) => { if (error ?? stats.hasErrors()) throw error ?? stats.toString() }"
    sh(app, `node -e 'require("webpack")(${JSON.stringify(config)}, ${report})'`)
    assert.match(sh("by-webpack", "node main.cjs"), PRINTS_COUNT)
  }, timeout_ms)

  it("is installed by pnpm with its default settings", () => {
    const add = installOf(fromPackage).replace("npm install", "npx --yes pnpm@12 add --store-dir ../store")
    sh(folder("pnpm"), `echo '{ "type": "module" }' > package.json && ${add}`)
    assert.match(sh("pnpm", "node counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("runs the first example on Bun", () => {
    folder("bun")
    sh("bun", builtForBun)
    assert.match(sh("bun", "bun counter.ts"), PRINTS_42)
    assert.match(sh("bun", "bunx --no-install sworm --version"), /^sworm v/m)
  }, timeout_ms)

  it("runs and checks the first example on Deno", () => {
    writeFiles(folder("deno-built"), [["deno.json", settingsForDeno]])
    sh("deno-built", `${builtForDeno}deno check counter.ts`)
    assert.match(sh("deno-built", "deno run -A --quiet counter.ts"), PRINTS_42)
    assert.match(sh("deno-built", "deno run -A @sworm/sworm/cli --version"), /^sworm v/m)
  }, timeout_ms)

  it("is installed beside the newest release of each peer", () => {
    const peers = Object.keys(peerDependencies).map((name) => `${name}@latest`).join(" ")
    sh(folder("peers"), `npm init -y && npm pkg set type=module && npm install ${peers} && ${installOf(fromPackage)}`)
    assert.match(sh("peers", "node counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("runs the first example on Deno, from the sources", () => {
    assert.match(sh(folder("deno"), readmeForDeno), PRINTS_HELLO)
    assert.match(sh("deno", "deno run -A --quiet counter.ts"), PRINTS_42)
  }, timeout_ms)

  it("is built by npm when it is installed from the repository's URL", () => {
    assert.match(sh(folder("url"), fromUrl), PRINTS_HELLO)
    assert.match(sh("url", "node counter.ts"), PRINTS_42)
    assert.match(sh("url", "npx --no-install sworm --version"), /^sworm v/)
  }, timeout_ms)

  onUnsupportedNode.it("isn't built by an older Node, and the error names the required version", () => {
    const commands = `echo {} > package.json && ! ${readmeCommands.node.install} 2>&1`
    assert.match(sh(folder("url-unsupported"), commands, folderOfNode(UNSUPPORTED_NODE)), REFUSAL)
  }, timeout_ms)

  it("is installed from the repository's URL by Bun", () => {
    assert.match(sh(folder("bun-url"), readmeForBun), PRINTS_HELLO)
    assert.match(sh("bun-url", "bun counter.ts"), PRINTS_42)
    writeFileSync(join(place, "bun-url/package.json"), blocksOf("docs/install.md", "Run the command", RELEASED)[0]!)
    assert.match(sh("bun-url", "bun run sworm --version"), /^sworm v/m)
  }, timeout_ms)

  it("can't be packed from the sources, and the error names `npm pack ./dist`", () => {
    const { status, stderr } = spawnSync("npm", ["pack"], { cwd: join(place, "sworm"), encoding: "utf8" })
    assert.notStrictEqual(status, 0)
    assert.include(stderr, "npm pack ./dist")
  }, timeout_ms)

  it("[U7] has correct types, and works with the newest and the oldest supported effect", () => {
    const program = "test/types/api.test-d.ts"
    copyFileSync(join(root, program), join(place, "package/api.ts"))
    copyFileSync(join(root, "test/package/conform.ts"), join(place, "package/conform.ts"))
    sh("package", "npm install --save-dev @types/node@26")
    const everyWay = [["nodenext", "nodenext"], ["esnext", "bundler"]]
    for (const [version, settings] of [["latest", everyWay], [oldest, everyWay.slice(0, 1)]] as const) {
      sh("package", `npm install effect@${version}`)
      for (const [module, moduleResolution] of settings) {
        const compilerOptions = {
          ...{
            target: "es2025",
            module,
            moduleResolution,
            lib: ["es2025", "esnext.disposable", "dom"],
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
})
