// Nightly only.
// These tests check the plan of a release and the files for GitHub. They run no step of the plan.
import { execFileSync } from "node:child_process"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { manifest } from "../../scripts/package/manifest.ts"
import { type Checkout, isOnNpm, releasePlan } from "../../scripts/package/releasePlan.ts"
import { root } from "../../scripts/run.ts"

const url = "https://example.com/owner/name"
const tagged: Checkout = { version: "1.2.3", tags: ["v1.2.3"], isClean: true, isOnNpm: false }
const dryRun = [`build --repository ${url}`, "deno publish --dry-run --allow-dirty", "npm publish ./dist --dry-run"]

const commands = (
  args: Array<string>,
  checkout: Partial<Checkout> = {},
  env: Record<string, string> = {}
): Array<string> =>
  releasePlan(["--repository", url, ...args], env, { ...tagged, ...checkout }).map((step) => step.join(" "))

const read = (path: string): string => readFileSync(join(root, path), "utf8")

describe("a release", () => {
  it("checks both packages before it uploads either", () => {
    expect(commands([])).toEqual([...dryRun, "deno publish", "npm publish ./dist"])
  })

  it("skips npm if the version was published by hand", () => {
    expect(commands([], { isOnNpm: true })).toEqual([...dryRun.slice(0, 2), "deno publish"])
  })

  it("learns from npm's registry whether a version is published", async () => {
    const name = "@example/known"
    const versions = Object.fromEntries(["1.2.3", "2.0.0-rc.1"].map((version) => [version, { name, version }]))
    const registry = createServer((request, response) => {
      const isKnown = request.url!.endsWith("known")
      response.writeHead(isKnown ? 200 : 404, { "content-type": "application/json", "cache-control": "no-store" })
      response.end(JSON.stringify(isKnown ? { name, versions, "dist-tags": { latest: "1.2.3" } } : {}))
    })
    await new Promise<void>((resolve) => registry.listen(0, "127.0.0.1", resolve))
    onTestFinished(() => void registry.close())
    const env = { npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}` }
    expect(await isOnNpm(name, "1.2.3", env)).toBe(true)
    expect(await isOnNpm(name, "2.0.0-rc.1", env)).toBe(true)
    expect(await isOnNpm(name, "1.2.4", env)).toBe(false)
    expect(await isOnNpm("@example/new", "1.2.3", env)).toBe(false)
  })

  it("uploads nothing in a dry run, even if npm has consumed the option", () => {
    expect(commands(["--dry-run"], { tags: [], isClean: false })).toEqual(dryRun)
    expect(commands([], {}, { npm_config_dry_run: "true" })).toEqual(dryRun)
  })

  it("rejects a misspelled option, uncommitted changes and the tag of another version", () => {
    expect(() => commands(["--dryrun"])).toThrow("--dryrun")
    expect(() => commands([], { isClean: false })).toThrow("uncommitted")
    expect(() => commands([], { tags: ["v1.2.2"] })).toThrow("v1.2.3")
  })

  it.each(["", "owner/name", "https://user:token@example.com/owner/name"])("rejects the repository %j", (given) => {
    expect(() => releasePlan(["--repository", given], {}, tagged)).toThrow("public URL")
  })

  it("does not make a prerelease the latest version on npm", () => {
    expect(commands([], { version: "2.0.0-rc.1", tags: ["v2.0.0-rc.1"] }).at(-1)).toBe("npm publish ./dist --tag next")
  })

  it.each([url, `${url}/`, `${url}.git`])("is public, and names the repository %s", (given) => {
    expect(manifest(given)).toMatchObject({
      repository: { url: `git+${url}.git` },
      publishConfig: { access: "public" }
    })
  })
})

it.each(["ci", "nightly", "release", "site"])("the workflow %s calls scripts that exist", (name) => {
  const { scripts } = JSON.parse(read("package.json"))
  const workflow = read(`.github/workflows/${name}.yml`)
  const calls = [...workflow.matchAll(/npm run (\w\S*)|(\.ci\/[\w-]+)/g)]
  expect(calls).not.toEqual([])
  for (const [call, task, file] of calls) expect(task === undefined ? read(file!) : scripts[task], call).toBeTruthy()
})

it("each pattern for generated files in .gitattributes matches a file", () => {
  const patterns = read(".gitattributes").match(/[^/\s]\S*(?= linguist-generated)/g)!
  expect(patterns).toContain("adapters/observe/page/js.ts")
  execFileSync("git", ["ls-files", "--error-unmatch", ...patterns], { cwd: root })
})
