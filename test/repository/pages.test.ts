// Checks of the pages: links, the width of code, and a line in troubleshooting for every error.
import { assert, describe, it } from "@effect/vitest"
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { EtcdError } from "../../adapters/etcd/mod.ts"
import { badLinks, badSiteLinks, isFile, readPages } from "../../scripts/links.ts"
import { asSitePage, withGuideLinks, withProjectLinks } from "../../scripts/pages.ts"
import { root } from "../../scripts/run.ts"
import { baseOf } from "../../scripts/siteBase.ts"
import { writeSlashTwins } from "../../scripts/slashTwins.ts"
import * as SwormError from "../../src/SwormError.ts"

const pages = readPages()
const page = (path: string): string => pages.get(path)!

describe("the links of the pages", () => {
  it("lead to existing pages and headings", () => {
    assert.isAbove(pages.size, 30)
    assert.deepStrictEqual(badLinks(pages, isFile), [])
  })

  it("are reported if their page or heading is missing", () => {
    const a =
      "# A\n## What `is` it?\n## It\n## It\n[a](#it-1) [b](./b.md#b) [c](#no) [d](b.md#no) [e](no.md) [f](x.ts) [g](https://a.b)"
    const bad = badLinks(
      new Map([["docs/a.md", `${a} [h](#what-is-it)`], ["docs/b.md", "# B"]]),
      (path) => path === "docs/x.ts"
    )
    assert.deepStrictEqual(bad, ["docs/a.md: (#no)", "docs/a.md: (b.md#no)", "docs/a.md: (no.md)"])
  })

  it("are rewritten to the site's addresses in a page from outside docs", () => {
    const text =
      "[a](../docs/start.md#x) [b](workers) [c](../examples) [d](https://a.b) [e](#f) [g](../docs/b/index.md)"
    const made = asSitePage("examples/README.md", text, new Map([["examples/workers", "/project/examples/workers"]]))
    assert.strictEqual(made, "[a](/start#x) [b](/project/examples/workers) c [d](https://a.b) [e](#f) [g](/b/)")
  })

  it("from docs to the changelog lead to the site's copy, and other links are unchanged", () => {
    const made = withProjectLinks("docs/a.md", "[a](../CHANGELOG.md#x) [b](./start.md) ![c](./scale/c.svg)")
    assert.strictEqual(made, "[a](/project/changelog#x) [b](./start.md) ![c](./scale/c.svg)")
  })

  it("from docs to an example, its README or one of its files lead to the example's page", () => {
    const text = "[a](../examples/chat/) [b](../examples/chat/README.md#x) [c](../examples/chat/main.ts)"
    assert.strictEqual(
      withProjectLinks("docs/a.md", text),
      "[a](/project/examples/chat) [b](/project/examples/chat#x) [c](/project/examples/chat#maints)"
    )
  })

  it("to the API reference need a page that the build generates", () => {
    const paths = ["options", "setup", "sworm/namespaces/Process", "nothing"].map((name) => `docs/api/${name}.md`)
    assert.deepStrictEqual(paths.map(isFile), [true, true, true, false])
  })

  it("are made from the addresses in docstrings, except in code blocks", () => {
    const code = "\n```ts\n// docs/operate.md\n```\n"
    assert.strictEqual(
      withGuideLinks(`See docs/operate.md#alerts. Or (\`docs/operate.md\`), or docs/nothing.md.${code}`),
      `See [Alerts](/operate#alerts). Or ([Monitor and operate](/operate)), or docs/nothing.md.${code}`
    )
  })
})

describe("a page of the built site", () => {
  it("has a twin for the address with or without the last slash, whose links lead to the same pages", (context) => {
    const folder = mkdtempSync(join(tmpdir(), "sworm-site-"))
    context.onTestFinished(() => rmSync(folder, { recursive: true }))
    mkdirSync(join(folder, "api"))
    const files = {
      "index.html": "",
      "404.html": "",
      "start.html": '<a class="x" href="./api/#top"><a href="#here">',
      "api/index.html": '<a href="./../start">'
    }
    for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text)
    writeSlashTwins(folder, "/sworm/")
    assert.deepStrictEqual(
      ["start/index.html", "api.html"].map((path) => readFileSync(join(folder, path), "utf8")),
      ['<a class="x" href="/sworm/api/#top"><a href="#here">', '<a href="/sworm/start">']
    )
    assert.deepStrictEqual(["index", "404"].filter((path) => existsSync(join(folder, path))), [])
  })
})

describe("the site's base", () => {
  it("has one slash at each end, and is not a URL", () => {
    assert.deepStrictEqual(["", "/", "sworm", "/sworm", "/a/b/"].map(baseOf), ["/", "/", "/sworm/", "/sworm/", "/a/b/"])
    assert.throws(() => baseOf("https://example.com/sworm"), "SITE_BASE must be a path")
  })

  it("is required in each link and asset of the built site", ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), "sworm-site-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    mkdirSync(join(folder, "api"))
    const files = {
      "icon.svg": "",
      "start.md": "# Start",
      "start.html":
        '<h1 id="top"><a href="/sworm/api/"><a href="/api/"><a href="#no"><link rel="icon" href="/icon.svg">',
      "api/index.html":
        '<a href="../start#top"><a href="../../start"><img src="/sworm/icon.svg"><img src="./icon.svg">',
      "llms.txt": "[a](/sworm/start.md#start) [b](/start.md) [c](https://example.com)"
    }
    for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text)
    assert.deepStrictEqual(badSiteLinks(folder, "/sworm/").sort(), [
      "api/index.html: ../../start",
      "api/index.html: ./icon.svg",
      "llms.txt: /start.md",
      "start.html: #no",
      "start.html: /api/",
      "start.html: /icon.svg"
    ])
  })
})

describe("the commands of the pages", () => {
  it("replace none of a project's settings", () => {
    const replacing = /(?<![>=-])> *(package\.json|deno\.jsonc?|tsconfig\.json|bunfig\.toml)/
    assert.deepStrictEqual([...pages].filter(([, text]) => replacing.test(text)).map(([path]) => path), [])
  })
})

describe("examples/README.md", () => {
  it("lists each example", () => {
    const folders = readdirSync(join(root, "examples"), { withFileTypes: true }).filter((one) => one.isDirectory())
    assert.deepStrictEqual(
      folders.map(({ name }) => name).filter((name) => !page("examples/README.md").includes(`](${name})`)),
      []
    )
  })
})

describe("the README", () => {
  it("has no code that is wider than the page", () => {
    const code = [...page("README.md").matchAll(/^```\w.*?\n(.*?)^```/gms)].flatMap(([, text]) => text!.split("\n"))
    assert.isAbove(code.length, 30)
    assert.deepStrictEqual(code.filter((line) => line.length > 80), [])
  })
})

describe("docs/troubleshooting.md", () => {
  const sections = new Map(
    page("docs/troubleshooting.md").split(/^## /m).slice(1).map((text) => [text.split("\n")[0]!, text])
  )
  /** Quoted texts in the first column of all tables whose first heading is `heading`. */
  const firstCells = (text: string, heading: RegExp): Array<string> =>
    text.split("\n\n").filter((block) => heading.test(block))
      .flatMap((table) => table.split("\n").slice(2).flatMap((row) => [...row.split(" | ")[0]!.matchAll(/`([^`]+)`/g)]))
      .map(([, quoted]) => quoted!)

  it.each([
    ["A call fails", SwormError.CallError.fields.code.schema.literals],
    ["Nodes don't find each other", SwormError.TransportError.fields.reason.literals]
  ])("%s: lists each reason, and no other", (section, reasons) => {
    assert.deepStrictEqual(firstCells(sections.get(section)!, /^\| `(reason|code)` /).sort(), [...reasons].sort())
  })

  it("leaves the reasons of a failed move to the API reference, which explains each", () => {
    const [union = ""] = /^export type HandoffFailure =.*?\n\n/ms.exec(
      readFileSync(join(root, "src/SwormError.ts"), "utf8")
    )!
    const explained = [...union.matchAll(/\*\/\s+\| "(\w+)"/g)].map(([, reason]) => reason!)
    assert.sameMembers<string>(explained, [...SwormError.HandoffError.fields.reason.literals])
  })

  it.each(EtcdError.fields.reason.literals)("leaves etcd's %s to the error, which has advice", (reason) => {
    const error = new EtcdError({ reason, operation: "read", endpoint: "etcd", detail: "", isUnknown: false })
    assert.match(error.message, /Advice: (?!undefined)\w/)
  })

  it("lists each error", () => {
    const text = page("docs/troubleshooting.md")
    const errors = Object.entries(SwormError).filter(([, value]) =>
      "fields" in value && "_tag" in (value.fields as Readonly<Record<string, unknown>>)
    ).map(([name]) => name)
    assert.isAbove(errors.length, 10)
    assert.deepStrictEqual(errors.filter((name) => !text.includes(`\`${name}\``)), [])
  })

  it("quotes messages as the sources have them", () => {
    const sources = ["src", "adapters"].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(".ts"))
        .map((path) => readFileSync(join(root, folder, path), "utf8"))
    ).join("\n").replaceAll(/["`] \+\s+["`]/g, "").replaceAll(/\$\{(?:[^{}]|\{[^{}]*\})*\}/g, "…")
    const quoted = [...sections.values()].flatMap((text) => firstCells(text, /^\| (line|`Unavailable` says) /))
    assert.isAbove(quoted.length, 25)
    assert.deepStrictEqual(quoted.filter((line) => !sources.includes(line)), [])
  })
})
