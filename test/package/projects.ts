/** Projects of users, in a temporary folder outside the checkout, which follow the commands of the manual. */
import { afterAll, assert, beforeAll } from "vitest"
import { execFileSync, spawnSync } from "node:child_process"
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, join } from "node:path"
import process from "node:process"
import { root } from "../../scripts/run.ts"
import { findRuntime, type RuntimeName } from "../../scripts/runtimes.ts"
import { assertKeepsCounting, makePortReplacer, Terminal } from "../support/terminals.ts"

export const timeout_ms = 600_000

/** The code blocks of a section, in this checkout or in a commit. */
export const blocksOf = (page: string, title: string, commit?: string): ReadonlyArray<string> => {
  const text = commit === undefined
    ? readFileSync(join(root, page), "utf8")
    : execFileSync("git", ["show", `${commit}:${page}`], { cwd: root, encoding: "utf8" })
  const section = new RegExp(`^#+ ${title}\n(.*?)(?:^## |(?!.))`, "ms").exec(text)![1]!
  return [...section.matchAll(/```[^\n]*\n(.*?)```/gs)].map(([, text]) => text!)
}

/** The commit of 0.5.0, whose ways to install Sworm keep working. */
export const RELEASED = "3fa003e5"

/** The commit of 0.6.0, whose tutorial and home page have short programs that end, and that use SQLite. */
export const RELEASED_TUTORIAL = "57b42866"

const readme = readFileSync(join(root, "README.md"), "utf8")

/** The files of the README's example, by name. */
export const readmeFiles: ReadonlyMap<string, string> = new Map(
  [...readme.matchAll(/^\/\/ file: (\S+)\n.*?(?=^```)/gms)].map(([code, name]) => [name!, code])
)

/** Makes a program import a clone in its own folder by its path. */
export const fromCloneInProject = (code: string): string =>
  code.replace('"@sworm/sworm"', '"./sworm/mod.ts"').replace(/"@sworm\/sworm\/(\w+)"/g, '"./sworm/adapters/$1/mod.ts"')

/** The README's commands that begin with these programs. `run` lacks the port. */
const readmeCommandsOf = (installer: string, runner: string): Record<"install" | "run" | "test", string> => ({
  install: new RegExp(`^${installer} .*`, "m").exec(blocksOf("README.md", "Install").join(""))![0],
  run: new RegExp(`\`(${runner} [^\`]*main\\.ts) 4101\``).exec(readme)![1]!,
  test: new RegExp(`Run it with .*\`(${runner} [^\`]*)\``).exec(readme)![1]!
})

export const readmeCommands: Readonly<Record<RuntimeName, ReturnType<typeof readmeCommandsOf>>> = {
  deno: readmeCommandsOf("deno", "deno"),
  bun: readmeCommandsOf("bun", "bun"),
  node: readmeCommandsOf("npm", "node")
}

/** The README's command that makes Node read a project's files as ES modules. */
export const useEsModules: string = /`(npm pkg set .*?)`/.exec(readme)![1]!

const [hello = ""] = blocksOf("README.md", "Example", RELEASED)
export const [counter = ""] = blocksOf("docs/index.md", "Durable state", RELEASED_TUTORIAL)
export const [fromPackage = ""] = blocksOf("docs/install.md", "Build the package once")
export const [tsconfig = ""] = blocksOf("docs/install.md", "Check the types")
const [counting = ""] = blocksOf("docs/start.md", "Use it in one program", RELEASED_TUTORIAL)

export const [declared = ""] = blocksOf("docs/start.md", "Declare a process type", RELEASED_TUTORIAL)

/** The output of `counter.ts`: the setup's one line, and the count. */
export const PRINTS_42 = /^.*Sworm runs as one node.*\n42\n$/

/** The output of `bundled.ts`. */
export const PRINTS_COUNT = /^counted 2 with function and function$/m

export const tsc = join(root, "node_modules/ts7/bin/tsc")

export const commandOf = (name: RuntimeName): string => findRuntime(name)!.command

export interface Projects {
  /** The folder that contains all projects. */
  readonly place: string
  /** A folder with links to the three runtimes. */
  readonly runtimes: string
  /**
   * Runs a command line in a folder, and returns its output. `node`, `deno` and `bun` are the runtimes of these tests.
   */
  readonly sh: (folder: string, line: string, path?: string) => string
  /** A new folder with two programs in it: the durable counter of 0.6.0, and `hello.ts` of 0.5.0. */
  readonly folder: (name: string) => string
  /** Writes files into a folder, which is created if necessary. */
  readonly writeFiles: (folder: string, files: Iterable<readonly [name: string, text: string]>) => void
  /** Runs the README's `main.ts` in a folder, as `assertKeepsCounting` describes. `path` is the whole variable PATH. */
  readonly assertRunsInTwoTerminals: (folder: string, command: string, path: string) => Promise<Terminal>
  /** Writes two programs of 0.6.0: that of the tutorial, which here kills itself after one call, and the home page's. */
  readonly writeTutorial: (folder: string, edit?: (text: string) => string) => void
  /** Each command continues the count of the one before, and logs no warning. */
  readonly assertCounts: (folder: string, ...commands: ReadonlyArray<string>) => void
  /** Clones the repository into `sworm`, packs it, and installs the package in the project `package`. */
  readonly installPackage: () => void
}

/** Provides a folder for the tests of one file, and removes it after them. */
export const useProjects = (): Projects => {
  const place = join(tmpdir(), `sworm-install-${crypto.randomUUID()}`)
  const runtimes = join(place, "bin")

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

  const folder = (name: string): string => {
    mkdirSync(join(place, name))
    writeFileSync(join(place, name, "counter.ts"), counter)
    writeFileSync(join(place, name, "hello.ts"), hello)
    return name
  }

  const writeFiles: Projects["writeFiles"] = (folder, files) => {
    mkdirSync(join(place, folder), { recursive: true })
    for (const [name, text] of files) writeFileSync(join(place, folder, name), text)
  }

  const assertRunsInTwoTerminals: Projects["assertRunsInTwoTerminals"] = async (folder, command, path) => {
    const withFreePorts = await makePortReplacer()
    writeFiles(folder, [["main.ts", withFreePorts(readFileSync(join(place, folder, "main.ts"), "utf8"))]])
    return assertKeepsCounting((port) => new Terminal(withFreePorts(`${command} ${port}`), join(place, folder), path))
  }

  const writeTutorial = (folder: string, edit = (text: string): string => text): void => {
    const killed = counting.replace(/yield\* Effect\.sleep.*/, 'process.kill(process.pid, "SIGKILL")')
    mkdirSync(join(place, folder))
    for (const [name, text] of Object.entries({ "counter.ts": declared, "one.ts": killed, "readme.ts": counter })) {
      writeFileSync(join(place, folder, name), edit(text))
    }
  }

  const assertCounts = (folder: string, ...commands: ReadonlyArray<string>): void =>
    commands.forEach((command, at) => {
      const output = sh(folder, `NO_COLOR=1 ${command} || test $? = 137`)
      assert.match(output, new RegExp(`^${at + 1} \\(try`, "m"), command)
      assert.notInclude(output, "WARN", command)
    })

  const installPackage = (): void => {
    sh("", `git clone --quiet "file://${root}" sworm`)
    // as `npm ci` would leave it
    symlinkSync(join(root, "node_modules"), join(place, "sworm/node_modules"))
    sh(folder("package"), `npm init -y && npm pkg set type=module && ${fromPackage}`)
  }

  beforeAll(() => {
    mkdirSync(runtimes, { recursive: true })
    for (const name of ["node", "deno", "bun"] as const) symlinkSync(commandOf(name), join(runtimes, name))
  })

  afterAll(() => rmSync(place, { recursive: true, force: true }), timeout_ms)

  return {
    assertCounts,
    assertRunsInTwoTerminals,
    folder,
    installPackage,
    place,
    runtimes,
    sh,
    writeFiles,
    writeTutorial
  }
}
