import { writeFileSync } from "node:fs"
import { basename } from "node:path"
import process from "node:process"
import { beforeEach, expect, it, onTestFinished, vi } from "vitest"
import { EnvFiles } from "../../../adapters/cli/envFiles.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"

type Texts = Readonly<Record<string, string>>

/** Acts as a command that was started with these variables and runtime flags, in a folder with these files. */
const start = (files: Texts, env: Texts, flags = ["--env-file", ".env"]): EnvFiles => {
  const [directory, execArgv] = [process.cwd(), process.execArgv]
  process.chdir(temporaryFiles(files))
  onTestFinished(() => {
    process.chdir(directory)
    process.execArgv = execArgv
    vi.unstubAllEnvs()
  })
  process.execArgv = flags
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  return new EnvFiles()
}

beforeEach(({ skip }) => skip("Bun" in globalThis, "Bun runs tests in threads, which can't change their directory"))

it("A node gets the current values of an env file, unless the shell overrides them", () => {
  const files = start(
    { ".env": "\uFEFFSHOP_A=old\nSHOP_B=file\nSHOP_C=$SHOP_B", ".env.production": "SHOP_D=1" },
    { SHOP_A: "old", SHOP_B: "shell", SHOP_C: "shell", BUN_ENV: "production" }
  )
  writeFileSync(".env", "SHOP_A=${SHOP_B}/${SHOP_UNSET:-default}\nSHOP_B=file")
  expect(["SHOP_A", "SHOP_B", "SHOP_C"].map((name) => files.currentValue(name))).toEqual([
    "shell/default",
    "shell",
    undefined
  ])
  expect(["SHOP_C", "SHOP_D"].map((name) => files.possibleValues(name).length > 0)).toEqual([false, true])
  expect(files.runtimeArgs.join(" ")).toMatch(/--env-file.*\.env$/)
})

it("A later file overrides an earlier file, and a missing file is only watched", ({ skip }) => {
  skip("Deno" in globalThis, "Deno doesn't expose its flags")
  const flags = ["--env-file=a", "--env-file", "b", "--env-file-if-exists=c"]
  const files = start({ a: "SHOP_A=first", b: "SHOP_A=second" }, { SHOP_A: "second" }, flags)
  writeFileSync("b", "SHOP_A=edited")
  expect([files.inherited["SHOP_A"], files.currentValue("SHOP_A")]).toEqual([undefined, "edited"])
  expect(files.watched.slice(0, 3).map((path) => basename(path))).toEqual(["a", "b", "c"])
})

it("The shell's variables are inherited literally if the runtime hasn't loaded the file", () => {
  const files = start({ ".env": "SHOP_A=$SHOP_B\nSHOP_B=file" }, { SHOP_A: "$SHOP_B" }, [])
  expect([files.currentValue("SHOP_A"), files.currentValue("SHOP_B")]).toEqual(["$SHOP_B", undefined])
})

it.each([
  ["production", ".env .env.production .env.local .env.production.local"],
  ["test", ".env .env.test .env.test.local"],
  ["staging", ".env .env.development .env.local .env.development.local"]
])("In the mode %s, the watched files are %s", (mode, names) => {
  expect(start({}, { BUN_ENV: mode }, []).watched.map((path) => basename(path))).toEqual(names.split(" "))
})
