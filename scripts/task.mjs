#!/usr/bin/env -S deno run -A
// Runs a task of the project: `node scripts/task.mjs demo`, the same with `bun`, or `./scripts/task.mjs demo` (Deno).
// This file installs what is missing, and then starts the task's script.
// Plain JavaScript, because `bun run` starts this file with whichever Node is on PATH.
//
// The tasks in deno.json call this file by its path: a task that says `deno …` would run
// node_modules/.bin/deno, a native binary, as JavaScript once npm has installed that package.
import { spawn } from "node:child_process"
import { realpathSync } from "node:fs"
import { constants } from "node:os"
import { dirname } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { exitOnOldNode } from "./nodeVersion.mjs"
import { setup } from "./setup.mjs"

const root = dirname(dirname(fileURLToPath(import.meta.url)))

const tasks = {
  demo: ["examples/flights/demo.ts"],
  sworm: ["adapters/cli/main.ts"],
  bench: ["bench/run.ts"],
  test: ["scripts/test.ts"],
  sim: ["scripts/sim.ts"],
  "sim:mutants": ["scripts/mutants.ts"],
  mutate: ["scripts/mutate/main.ts"],
  soak: ["scripts/soak.ts"],
  check: ["scripts/check.ts"],
  fmt: ["scripts/fmt.ts"],
  build: ["scripts/build.ts"],
  release: ["scripts/release.ts"],
  docs: ["scripts/docs.ts"]
}

/** Short names for a task with flags. */
const aliases = {
  "test:long": [...tasks.test, "--suite", "long"],
  "test:real": [...tasks.test, "--suite", "real"],
  "test:ci": [...tasks.test, "--suite", "ci"],
  "test:all": [...tasks.test, "--suite", "all"],
  "test:node": [...tasks.test, "--suite", "all", "--runtime", "node"],
  "test:deno": [...tasks.test, "--suite", "all", "--runtime", "deno"],
  "test:bun": [...tasks.test, "--suite", "all", "--runtime", "bun"],
  "test:etcd": [...tasks.test, "--suite", "all", "test/adapters/etcd", "test/conformance/etcd"],
  "docs:serve": [...tasks.docs, "--serve"],
  "docs:dev": [...tasks.docs, "--dev"]
}

/** Returns the command of the runtime that the user has started the task with. */
const runtime = () => {
  const self = realpathSync(process.execPath)
  if ("Deno" in globalThis) return [self, "run", "-A", "--quiet"]
  if ("Bun" in globalThis) return [self]
  // `bun run` calls a script's `node` with the Node on PATH, if there is one
  const packageManager = process.env.npm_config_user_agent ?? ""
  if (packageManager.startsWith("bun/") && process.env.npm_execpath) return [process.env.npm_execpath]
  exitOnOldNode()
  return [self]
}

const [name = "", ...rest] = process.argv.slice(2)
const task = tasks[name] ?? aliases[name]
if (task === undefined) {
  console.error(`task: there is no task "${name}": ${Object.keys(tasks).join(", ")}`)
  process.exit(1)
}

const [command, ...options] = runtime()
// The output of a failed installation can be long, and `exit` would cut off what a pipe hasn't taken yet.
if (!setup()) await new Promise(() => process.stderr.write("", () => process.exit(1)))
const [script, ...args] = task
// `deno task demo -- --json` hands over the `--` as well
const child = spawn(command, [...options, script, ...args, ...rest.filter((arg, at) => at > 0 || arg !== "--")], {
  cwd: root,
  env: { DENO_NO_UPDATE_CHECK: "1", ...process.env },
  stdio: "inherit"
})
// On Windows, the console sends Ctrl+C to the child as well, and a forwarded signal would kill the child.
const forward = (signal) => process.platform === "win32" || child.kill(signal)
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => forward(signal))
child.on("error", (error) => {
  console.error(`task: cannot start ${command}: ${error.message}`)
  process.exitCode = 1
})
child.on("exit", (code, signal) => {
  process.exitCode = code ?? 128 + (constants.signals[signal] ?? 0)
})
