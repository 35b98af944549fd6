// docs/internals/reliances.md lists each reliance on internals, and each probe passes with the installed versions.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { WORKFLOW_RELIANCES } from "../../adapters/workflow/internalsProbes.ts"
import { root } from "../../scripts/run.ts"
import { NODE_RELIANCES } from "../../src/services/internalsProbes.ts"
import { ALTERATIONS } from "./alterations.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")
const matchesOf = (text: string, pattern: RegExp): Array<string> =>
  Array.from(text.matchAll(pattern), (match) => match[1]!)

const page = read("docs/internals/reliances.md")
const listedProbes = matchesOf(page, /^\| (?!probe |---)(.+?) \|/gm)

/** The code of each source file, without its comments and the paths of its imports. */
const sources = ["src", "adapters"]
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((path) => `${folder}/${path}`))
  .filter((path) => /\.tsx?$/.test(path))
  .map((path) => ({
    path: path.replaceAll("\\", "/"),
    code: read(path).replace(/^\s*(\/\/|\/?\*).*|from "[^"]+"$/gm, "")
  }))
  // The dashboard's generated bundle includes other libraries.
  .filter(({ path }) => path !== "adapters/observe/page/js.ts")
const allCode = sources.map(({ code }) => code).join("\n")

/** Each sign of a reliance, with the probes that cover its uses. `scripts/architecture.ts` restricts further signs. */
const SIGNS: ReadonlyArray<readonly [what: string, sign: RegExp, probes: ReadonlyArray<string>]> = [
  ["a private field", /(\.|\["|readonly )_(?!tag\b)[a-z]/, ["finalizers", "child fibers", "Yjs fields"]],
  ["a cast of a fiber", /([fF]iber|getCurrent\(\))!? as (?!Fiber\.)|Fiber<.*> & \{/, ["finalizers", "step counter"]],
  ["a replaced method of a fiber", /Object\.assign\(\w*[fF]iber\b/, ["interruptions"]],
  ["the prototype of a schema", /Schema as \{ readonly prototype/, ["primary keys"]],
  ["the cell of a Ref", /\bref\.ref\b|\.ref\.current\b/, ["Ref writes"]],
  ["an id of a schema", /\brepresentation\b|=== \w+_SCHEMA_ID/, [
    "Redacted schema",
    "check names",
    "journal secrets",
    "hash collections"
  ]],
  ["a name of Effect's steps", /\b(DurableClock|DurableQueue|raceAll|Activity\\?\.retry)\\?\//, ["step names"]],
  ["a name in a stack trace", /stack\??\.includes\(/, ["error printer"]],
  ["an optional export of Effect", /" in Effect\b/, ["supervisors"]],
  ["a cast of a connection", /\b(connection|reserved) as (unknown|\{)/, ["driver session"]],
  ["Deno's core", /\bDeno\??\.(internal|core)\b/, ["async context"]]
]

it("each probe of Effect's internals passes on this runtime", () => {
  expect(Object.entries(NODE_RELIANCES).filter(([, { probe }]) => !probe.passes)).toEqual([])
  expect(Object.entries(WORKFLOW_RELIANCES).filter(([, { probe }]) => !probe())).toEqual([])
})

it("the page on Effect's internals lists exactly the probes in the source", () => {
  const otherProbes = matchesOf(allCode, /(?:warnOfFailure\(\s*|probe )"([\w ]+)"/g)
  const probes = [...Object.keys({ ...NODE_RELIANCES, ...WORKFLOW_RELIANCES }), ...otherProbes]
  expect(listedProbes.toSorted()).toEqual(probes.toSorted())
})

it("the source creates as many instances of `Probe` as `NODE_RELIANCES` lists", () => {
  expect(allCode.match(/new Probe\(/g)).toHaveLength(Object.keys(NODE_RELIANCES).length)
})

it("each probe of Effect's internals has a test in which it fails", () => {
  const tests = ["altered.real.portable", "driver.real", "yjs"].map((name) => read(`test/internals/${name}.test.ts`))
    .join()
  const tested = [...ALTERATIONS.flatMap(({ probes }) => probes), ...matchesOf(tests, /failureOf\("(.+?)"\)/g)]
  expect(listedProbes.filter((probe) => !tested.includes(probe))).toEqual([])
})

it("the page on Effect's internals names only files that exist", () => {
  for (const path of matchesOf(page, /`([\w./]+\.tsx?)`/g)) expect(() => read(path)).not.toThrow()
})

it.each(SIGNS)("%s is used only in the files that the page lists for it", (_, sign, probes) => {
  const rows = page.split("\n").filter((line) => probes.some((probe) => line.startsWith(`| ${probe} |`))).join()
  const users = sources.filter(({ code }) => sign.test(code)).map(({ path }) => path)
  expect(users).not.toEqual([])
  expect(users.filter((path) => !rows.includes(path))).toEqual([])
})
