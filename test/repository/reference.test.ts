// The API reference lists every module, and the members that users call have examples.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { apiModules, pageOfModule } from "../../scripts/apiModules.ts"
import { root } from "../../scripts/run.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")

describe("the sidebar of the API", () => {
  it("has each entry point and each namespace once", () => {
    const { exports } = JSON.parse(read("package.json")) as { readonly exports: Readonly<Record<string, string>> }
    const pages = Object.entries(exports).filter(([, path]) => path.endsWith(".ts")).flatMap(([key, path]) => {
      const entry = key.slice(2) || "sworm"
      const source = read(path) + (entry === "testing" ? read("src/testing/mod.ts") : "")
      const names = [...source.matchAll(/^export \* as (\w+)/gm)].map(([, name]) => `${entry}/namespaces/${name}`)
      // These two entry points have nothing but namespaces.
      return entry === "sworm" || entry === "testing" ? names : [entry, ...names]
    })
    expect(apiModules.map(({ page }) => page.replace(/\/index$/, "")).sort())
      .toEqual([...pages.map(pageOfModule), "sworm/namespaces/HandlersAndSelf", "sworm/namespaces/SwormClient"].sort())
  })
})

describe("the docstrings", () => {
  /** A member of an interface: its comment, its name, and the rest of its declaration with the comments of its overloads. */
  const MEMBER = /^(?: {2}\/\*\*(?:(?!\*\/)[^])*\*\/\n)? {2}(?:readonly )?(\w+).*\n(?: {4}.*\n)*/gm

  it.each([
    ["SwormClient", "src/SwormClient.ts", []],
    ["ServiceClass", "src/Sworm.ts", ["receiver"]],
    ["Timers", "src/Process.ts", []],
    ["Membership", "src/Membership.ts", []],
    ["Handoff", "src/Handoff.ts", ["finishWork"]],
    ["Cluster", "adapters/testing/types.ts", ["world"]]
  ])("have examples for the members of %s", (name, path, exceptions) => {
    const [, body = ""] = new RegExp(`^export interface ${name}\\b.*?\\{\\n(.*?)^\\}`, "ms").exec(read(path)) ?? []
    const members = [...body.matchAll(MEMBER)]
    expect(members.length).toBeGreaterThan(exceptions.length)
    expect(members.filter(([text]) => !text.includes("@example")).map(([, member]) => member)).toEqual(exceptions)
  })
})
