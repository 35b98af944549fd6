// Nightly only.
// What a new user sees in a clone: the output of the installation and of `npm test`, and the served site.
import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import process from "node:process"
import { expect, it, onTestFinished } from "vitest"
import { root } from "../../scripts/run.ts"
import { addressOf, serveSite } from "../../scripts/serveSite.ts"
import { needing, onLinux, onNode } from "../support/needs.ts"

type Files = Readonly<Record<string, string>>

const folderWith = (files: Files): string => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-tasks-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text, { mode: 0o755 })
  }
  return folder
}

/** Creates a project that has this repository's scripts, and the given files. */
const projectWith = (files: Files): string => {
  const folder = folderWith(files)
  for (const path of ["scripts", "package.json", "vitest.config.ts", "test/suites.ts"]) {
    cpSync(join(root, path), join(folder, path), { recursive: true })
  }
  return folder
}

/** Runs Node without this test's environment, which may already turn colours off. */
const node = (cwd: string, ...args: ReadonlyArray<string>) =>
  spawnSync(process.execPath, args, {
    cwd,
    encoding: "utf8",
    timeout: 100_000,
    env: { PATH: join(cwd, "bin"), CI: "1" }
  })

needing(onNode, onLinux).describe("the installation before a task", () => {
  /** Runs the demo with a noisy npm, whose script ends with `lastLine`. */
  const runDemo = (lastLine: string) => {
    const npm = ["#!/bin/sh", '[ "$1" = ci ] || exit 0', "echo added", "echo EBADENGINE >&2", lastLine].join("\n")
    const project = projectWith({ "bin/npm": npm, "examples/flights/demo.ts": 'console.log("demo")' })
    return node(project, "scripts/task.mjs", "demo")
  }

  it.each([
    ["immediately", "exit 0"],
    ["at the second attempt", "[ -e tried ] || { : > tried; exit 1; }"]
  ])("prints one line if it succeeds %s", (_, lastLine) => {
    const { status, stderr, stdout } = runDemo(lastLine)
    expect(stderr).toMatch(/^Installing .*\n$/)
    expect([status, stdout]).toEqual([0, "demo\n"])
  })

  it("prints all of a long output if it fails, and doesn't start the task", () => {
    const { status, stderr, stdout } = runDemo("printf '%400000s\\n' ENOTFOUND >&2; exit 1")
    expect(stderr.replace(/ +/g, " ")).toMatch(/added\nEBADENGINE\n ENOTFOUND\n+The installation has failed.*\n$/)
    expect([status, stdout]).toEqual([1, ""])
  })

  it("says so if npm is missing", () => {
    expect(node(projectWith({}), "scripts/task.mjs", "demo").stderr).toContain("npm is missing")
  })
})

needing(onNode, onLinux).it("npm test prints only failures and totals into a pipe, without colours", () => {
  const testOf = (title: string, value: number): string =>
    `import { expect, it } from "vitest"
    it("${title}", () => { console.log("log of", "${title}"); expect([${value}]).toEqual([1]) })`
  const project = projectWith({ "test/good.test.ts": testOf("good", 1), "test/bad.test.ts": testOf("bad", 2) })
  symlinkSync(join(root, "node_modules"), join(project, "node_modules"))
  const { status, stderr, stdout } = node(project, "scripts/test.ts")
  const output = (stdout + stderr).replace(/; still running .*/g, "")
  expect(status).toBe(1)
  expect(output).not.toContain("\x1b")
  expect(output).not.toContain("good")
  expect(output).toContain("log of bad")
  expect(output).toMatch(/^- +1,\n\+ +2,$/m)
  expect(stdout).toMatch(/\n1 passed, 1 failed\n$/)

  const [, filterOfCi = ""] = /(grep .*'\^Failed \(')/.exec(readFileSync(join(root, ".ci/run"), "utf8"))!
  const repeatedByCi = spawnSync("sh", ["-c", filterOfCi], { input: stdout, encoding: "utf8" }).stdout
  expect(repeatedByCi).toMatch(/^Failed \(node, quick\): test\/bad\.test\.ts > bad: AssertionError/)
  expect(repeatedByCi).not.toContain("1 passed")
})

it.each(["/", "/sworm/"])(
  "the site is served under %s with clean URLs, on another port if one is taken",
  async (base) => {
    const folder = folderWith({
      "index.html": "home",
      "404.html": "not found",
      "recipes.html": "recipes",
      "recipes/old.html": "",
      "api/index.html": "api"
    })
    const first = await serveSite(folder, base, 0)
    onTestFinished(() => first.close())
    const second = await serveSite(folder, base, Number(new URL(addressOf(first)).port))
    onTestFinished(() => second.close())
    expect(addressOf(second)).toMatch(new RegExp(`^http://127\\.0\\.0\\.1:\\d+${base}$`))
    const responses = await Promise.all(["", "recipes", "api/", "none"].map((path) => fetch(addressOf(second) + path)))
    expect(await Promise.all(responses.map(async (one) => [one.status, await one.text()]))).toEqual([
      [200, "home"],
      [200, "recipes"],
      [200, "api"],
      [404, "not found"]
    ])
  }
)
