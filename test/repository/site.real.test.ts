// Nightly only.
// The built site in a real Chromium: each page on a wide screen and on a phone, light and dark; its search and its
// reference. The site is served under a sub-path. The build fails for broken links.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs"
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { extname, join } from "node:path"
import { afterAll, assert, beforeAll, it } from "vitest"
import { apiTables } from "../../scripts/apiModules.ts"
import { contents, core, mainPath, products, textOf, titleOf } from "../../scripts/manual.ts"
import { root, runScript } from "../../scripts/run.ts"
import { addressOf, serveSite } from "../../scripts/serveSite.ts"
import { Browser, chromium, type Page, withChromium } from "../support/browser.ts"
import { needing, onNode } from "../support/needs.ts"

const SITE = join(root, "docs/.vitepress/dist")
const BASE = "/docs/sworm"
const BUILD_MS = 900_000
const LOOK_MS = 600_000

const manual = Object.values(contents).flat()

const types: Readonly<Record<string, string>> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2"
}

/** The page's program has taken over. */
const isAlive = `document.querySelector("#app")?.__vue_app__ !== undefined`

/** The beginning of each code block that scrolls sideways, also in tabs that are not selected. */
const wideCode = `[...document.querySelectorAll(".vp-doc pre")].filter((pre) => {
  pre.parentElement.classList.add("active")
  return pre.scrollWidth > pre.clientWidth
}).map((pre) => pre.textContent.slice(0, 60))`

const built = (page: string): string => readFileSync(join(SITE, `${page}.html`), "utf8")

/** Whether a file only repeats a page for its other address (scripts/slashTwins.ts). */
const isTwin = (path: string): boolean =>
  path !== "404.html" && !existsSync(join(root, "docs", path.replace(/\.html$/, ".md")))

/** Serves the files as a host of pages does: `/start` below `BASE` is `start.html`, and nothing exists elsewhere. */
const serve = async (): Promise<Server> => {
  const server = createServer((request, response) => {
    const address = decodeURI(new URL(request.url ?? "/", "http://site").pathname)
    if (!address.startsWith(`${BASE}/`)) return void response.writeHead(404).end()
    const path = address.slice(BASE.length)
    const file = [path, `${path}.html`, `${path}/index.html`].map((one) => join(SITE, one))
      .find((one) => existsSync(one) && statSync(one).isFile())
    if (file === undefined) return void response.writeHead(404).end()
    response.writeHead(200, { "content-type": types[extname(file)] ?? "application/octet-stream" })
      .end(readFileSync(file))
  })
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
  return server
}

needing(onNode).describe("the site", () => {
  let server: Server
  let browser: Browser | undefined
  const urlOf = (path: string): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}${BASE}${path}`
  const open = (path: string, view: Parameters<Browser["open"]>[1]): Promise<Page> => browser!.open(urlOf(path), view)

  beforeAll(async () => {
    const { code, output } = await runScript("scripts/docs.ts", [], { capture: true, env: { SITE_BASE: BASE } })
    assert.strictEqual(code, 0, output)
    server = await serve()
    if (chromium !== undefined) browser = await Browser.start()
  }, BUILD_MS)

  afterAll(async () => {
    await browser?.close()
    server?.close()
  })

  it("has its main pages, and a separate section for the internals", () => {
    for (const page of ["index", "start", "api/index", "project/changelog", "project/examples/workers"]) {
      assert.isTrue(existsSync(join(SITE, `${page}.html`)), page)
    }
    const isForWorkers = (page: string): boolean => built(page).includes(">Working on Sworm<")
    const internals = ["internals/testing", "internals/web"]
    assert.deepStrictEqual([...internals, "start", "backends"].filter(isForWorkers), internals)
  })

  it("has each guide in the sidebar", () => {
    const guides = readdirSync(join(root, "docs")).filter((file) => file.endsWith(".md") && file !== "index.md")
    const [sidebar = ""] = /<aside class="VPSidebar"[^]*?<\/aside>/.exec(built("start")) ?? []
    assert.deepStrictEqual(guides.filter((file) => !sidebar.includes(`href="${BASE}/${file.slice(0, -3)}"`)), [])
  })

  it("has the core's pages first in the sidebar, and then the pages for each kind of product", () => {
    const [sidebar = ""] = /<aside class="VPSidebar"[^]*?<\/aside>/.exec(built("start")) ?? []
    const expected = [core, products].flatMap((sections) => Object.values(sections).flat())
    const listed = [...sidebar.matchAll(/href="[^"]*\/([\w-]+)"/g)].map(([, page]) => page)
    assert.deepStrictEqual(listed.slice(0, expected.length), expected)
  })

  it("has the generated tables under API, also as Markdown", () => {
    for (const [name, title] of Object.entries(apiTables)) {
      assert.include(built("api/setup"), `href="${BASE}/api/${name}"`)
      assert.include(built(`api/${name}`), `<title>${title} `)
      assert.include(readFileSync(join(SITE, `api/${name}.md`), "utf8"), `# ${title}\n`)
    }
  })

  it("shows an example's README before its files", () => {
    assert.match(built("project/examples/fleet"), /<table[^]*<h2 id="maints"/)
  })

  needing(withChromium).it("shows a page at an address that differs only by its last slash", async () => {
    const preview = await serveSite(SITE, `${BASE}/`, 0)
    const article = `document.querySelector(".vp-doc").innerText`
    const pairs = [["api", "api/"], ["install/", "install"], ["project/examples", "project/examples/"], [
      "start/#next-steps",
      "start#next-steps"
    ]]
    try {
      // a plain static host, and the server of `npm run docs:serve`
      for (const host of [urlOf("/"), addressOf(preview)]) {
        for (const [typed, own] of pairs) {
          const expected = await browser!.open(host + own, {})
          await expected.until(isAlive)
          const text = await expected.evaluate<string>(article)
          assert.isAbove(text.length, 500)
          const page = await browser!.open(host + typed, {})
          await page.until(`${isAlive} && location.href === "${host + own}"`)
          assert.strictEqual(await page.evaluate<string>(article), text, typed)
          assert.deepStrictEqual(page.errors, [])
        }
      }
    } finally {
      await preview.close()
    }
  }, LOOK_MS)

  it("has llms.txt, which leads to each page of the manual as Markdown", () => {
    const text = readFileSync(join(SITE, "llms.txt"), "utf8")
    assert.match(text, /^# Sworm\n\n> \w/)
    for (const page of manual) {
      assert.include(text, `- [${titleOf(page)}](${BASE}/${page}.md)`)
      assert.include(readFileSync(join(SITE, `${page}.md`), "utf8"), `# ${titleOf(page)}\n`)
    }
  })

  for (
    const [service, one] of [["Registry", "whereis"], ["Supervisor", "start"], ["Membership", "setLabels"], [
      "Handoff",
      "drain"
    ]]
  ) {
    needing(withChromium).it(
      `opens the reference of ${service} with its purpose, an example and its functions`,
      async () => {
        const page = await open(`/api/sworm/namespaces/${service}`, {})
        await page.until(`document.querySelector(".VPDocAsideOutline .outline-link")`)
        assert.isAbove(await page.evaluate<number>(`document.querySelector("h1 + p").innerText.length`), 40)
        const outline = await page.evaluate<ReadonlyArray<string>>(
          `[...document.querySelectorAll(".VPDocAsideOutline .outline-link")].map((link) => link.textContent.trim())`
        )
        assert.deepStrictEqual(outline.slice(0, 2), ["Example", "Functions"])
        assert.include(outline, `${service!.toLowerCase()}.${one}()`)
      },
      LOOK_MS
    )
  }

  it("shows `Process.make` with its options, and no wire function", () => {
    const [, make = ""] = built("api/sworm/namespaces/Process").split(/<h3 (?=id=)/)
    for (const text of ['id="make"', "mailboxCapacity", "rememberKeys"]) assert.include(make, text)
    const errors = built("api/sworm/namespaces/SwormError")
    assert.include(errors, "NameTaken")
    assert.notMatch(errors, /withMayHaveRun/)
  })

  it("begins the reference of a sworm's client with `ensure`", () => {
    assert.strictEqual(/<h3 id="([^"]+)"/.exec(built("api/sworm/namespaces/SwormClient"))?.[1], "ensure")
  })

  it("keeps auxiliary types below the levels of the outline", () => {
    const page = built("api/sworm/namespaces/Sworm")
    for (const heading of ['<h3 id="selfof"', '<h4 id="unfithandlers"', '<h4 id="rpcsof"']) {
      assert.include(page, heading)
    }
  })

  it("links the names in a guide to the API reference", () => {
    assert.include(built("processes"), `href="${BASE}/api/sworm/namespaces/Process#make"`)
    assert.include(built("start"), `href="${BASE}/api/sworm/namespaces/SwormClient#ensure"`)
  })

  it("has type hovers in the introductory pages, and in no other page of the manual", () => {
    const withExamples = mainPath.filter((page) => textOf(page).includes("```ts"))
    assert.sameMembers(manual.filter((page) => built(page).includes("twoslash-hover")), withExamples)
  })

  needing(withChromium).it("shows the type of a name that an example imports from another example", async () => {
    const page = await open("/calls", {})
    await page.until(isAlive)
    await page.evaluate(`[...document.querySelectorAll(".twoslash-hover")].find((one) => one.innerText === "todo")
      .firstElementChild.dispatchEvent(new MouseEvent("mouseenter"))`)
    await page.until(`/const todo: .*"Append"/s.test(document.querySelector(".v-popper__popper--shown")?.innerText)`)
  }, LOOK_MS)

  needing(withChromium).it("stays under its sub-path when a reader follows links", async () => {
    const page = await open("/", {})
    await page.until(isAlive)
    for (
      const [link, title] of [
        ["/start", "Getting started"],
        ["/sends", "Sends"],
        ["/api/sworm/namespaces/Sends#from", "Sends"],
        ["/project/examples/", "Examples"]
      ]
    ) {
      await page.evaluate(`document.querySelector('a[href="${BASE}${link}"]').click()`)
      await page.until(
        `location.href === "${urlOf(link!)}" && document.querySelector("h1")?.innerText.includes("${title}")`
      )
      await page.until(`[...document.images].every((image) => image.complete && image.naturalWidth > 0)`)
    }
    assert.deepStrictEqual(page.errors, [])
    assert.deepStrictEqual(page.requests.filter((url) => !url.startsWith(urlOf("/")) && !url.startsWith("data:")), [])
  }, LOOK_MS)

  needing(withChromium).it("shows the type of a name in an example when the pointer is over it", async () => {
    const page = await open("/", {})
    await page.until(isAlive)
    await page.evaluate(`[...document.querySelectorAll(".twoslash-hover")].find((one) => one.innerText === "Counter")
      .firstElementChild.dispatchEvent(new MouseEvent("mouseenter"))`)
    await page.until(
      `/const Counter: .*Rpc<"Add"/s.test(document.querySelector(".v-popper__popper--shown")?.innerText)`
    )
  }, LOOK_MS)

  needing(withChromium).it("fits a wide screen and a phone, light and dark, without an error", async () => {
    const paths = readdirSync(SITE, { recursive: true, encoding: "utf8" }).map((path) => path.replaceAll("\\", "/"))
      .filter((path) => path.endsWith(".html") && !isTwin(path))
      .map((path) => `/${path.replace(/(index)?\.html$/, "")}`)
    assert.isAbove(paths.length, 50)
    // the reference is made by one template: some of its pages stand for all
    const looked = paths.filter((path, at) => !path.startsWith("/api/") || at % 10 === 0)
    const page = await open("/", {})
    const wrong: Array<string> = []
    for (const [at, path] of looked.entries()) {
      await page.goto(urlOf(path))
      await page.until(isAlive)
      await page.show({})
      const height = await page.evaluate<number>("document.documentElement.scrollHeight")
      if (height > (path.startsWith("/api/") ? 24_000 : 40_000)) wrong.push(`${path} is ${height} pixels high`)
      // a page that fits a phone nearly always fits a wide screen
      for (const view of [{ width: 390, dark: true }, ...at % 4 === 0 ? [{ width: 1280, dark: false }] : []]) {
        await page.show(view)
        wrong.push(...(await page.overflow()).map((part) => `${path}, ${view.width} pixels: ${part}`))
      }
      wrong.push(...page.errors.splice(0).map((error) => `${path}: ${error}`))
    }
    assert.deepStrictEqual(wrong, [])
  }, LOOK_MS)

  needing(withChromium).it("has no code in the manual or the API that scrolls sideways at 1366 pixels", async () => {
    const api = readdirSync(join(SITE, "api"), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".html")).map((path) => `api/${path.replaceAll("\\", "/").slice(0, -5)}`)
      .filter((name) => !isTwin(`${name}.html`))
    const withCode = ["index", ...manual, ...api].filter((name) => built(name).includes("<pre"))
    assert.isAbove(withCode.length, 60)
    const page = await open("/", { width: 1366 })
    const wide: Array<string> = []
    for (const name of withCode) {
      await page.goto(urlOf(`/${name}`))
      await page.until(isAlive)
      wide.push(...(await page.evaluate<ReadonlyArray<string>>(wideCode)).map((code) => `${name}: ${code}`))
    }
    assert.deepStrictEqual(wide, [])
  }, LOOK_MS)

  needing(withChromium).it("shows each cell of a table on a phone, with the heading of its column", async () => {
    const page = await open("/migrations", { width: 390 })
    const label = `getComputedStyle(document.querySelector(".vp-doc td:last-child"), "::before").content`
    assert.include(await page.evaluate<string>(label), "What to do")
    const scrolls = `[...document.querySelectorAll(".vp-doc table")].some((one) => one.scrollWidth > one.clientWidth)`
    for (const name of manual) {
      await page.goto(urlOf(`/${name}`))
      assert.isFalse(await page.evaluate<boolean>(scrolls), name)
    }
  }, LOOK_MS)

  needing(withChromium).it("shows the labels of a diagram at 12 pixels or more on a phone", async () => {
    const page = await open("/concepts", { width: 390 })
    await page.until(`document.querySelector(".vp-doc img") && [...document.images].every((image) => image.complete)`)
    const scales = await page.evaluate<ReadonlyArray<number>>(
      `[...document.querySelectorAll(".vp-doc img")].map((image) => image.width / image.naturalWidth)`
    )
    assert.isAtLeast(15 * Math.min(...scales), 12)
    assert.deepStrictEqual(await page.overflow(), [])
  }, LOOK_MS)

  it("has a copy button for each install line of the home page", () => {
    const blocks = built("index").split('class="copy"').slice(1).map((part) => part.split("</pre>")[0]!)
    const lineCounts = blocks.filter((block) => block.includes("../sworm")).map((block) =>
      block.split('class="line"').length - 1
    )
    assert.deepStrictEqual(lineCounts, [1, 1, 1])
  })

  it('has a copy button for each line under "Import mod.ts"', () => {
    const [, section = ""] = built("install").split('<h2 id="import-modts"')
    const copied = section.split('class="copy"').slice(1, 4)
      .map((part) => /<code>([^]*?)<\/code>/.exec(part)![1]!.replace(/<[^>]*>/g, ""))
    assert.deepStrictEqual(copied.map((code) => code.split("\n").map((line) => line.split(" ")[0])), [["deno"], [
      "bun"
    ], ["npm"]])
  })

  const resultsFor = async (words: string): Promise<ReadonlyArray<string>> => {
    const page = await open("/start", {})
    await page.until(isAlive)
    await page.evaluate(`document.querySelector("#local-search button").click()`)
    await page.until(`document.activeElement?.matches(".VPLocalSearchBox input")`)
    await page.type(words)
    await page.until(`document.querySelector(".VPLocalSearchBox .result")`)
    const links = await page.evaluate<ReadonlyArray<string>>(
      `[...document.querySelectorAll(".VPLocalSearchBox .result")].slice(0, 5).map((one) => one.getAttribute("href"))`
    )
    assert.deepStrictEqual(links.filter((link) => !link.startsWith(`${BASE}/`)), [])
    return links.map((link) => link.slice(BASE.length))
  }

  const names = [
    ["register", "/registry#register-a-name", "SwormClient#register"],
    ["Process.make", "processmake", "Process#make"],
    ["cast", "/calls#cast-send-without-waiting", "SwormClient#cast"],
    ["Supervisor", "/supervisor#supervisor", "Supervisor#supervisor"]
  ] as const
  for (const [name, guide, reference] of names) {
    needing(withChromium).it(`finds the guide or the reference first for "${name}"`, async () => {
      const results = await resultsFor(name)
      assert.isTrue([guide, reference].some((one) => results[0]!.includes(one)), results.join(" "))
      assert.isTrue(results.some((one) => one.includes(reference)), results.join(" "))
    }, LOOK_MS)
  }

  const terms = [
    ["Swarm", "/coming-from"],
    ["register_name", "/coming-from"],
    ["webhook", "/recipes"],
    ["enqueue", "/workflows"],
    ["GDPR", "/state"],
    ["How do I delete a process?", "/state"],
    ["custom backend", "/custom-backend"],
    ["how do I keep state when a node leaves", "/handoff"],
    ["watch nodes join", "/membership"],
    ["which backend should I use", "/backends"],
    ["how to write tests", "/testing"],
    ["lifecycle", "/concepts"],
    ["backpressure", "/operate"],
    ["pubsub", "/registry"],
    ["migration", "/migrations"],
    ["graceful shutdown", "/upgrading"],
    ["authentication", "/security"],
    ["outbox", "/sends"],
    ["dead letter", "/sends"],
    ["persistence", "/state"],
    ["How does Sworm differ from effect/cluster?", "/coming-from"],
    ["deactivate", "/state"],
    ["sharding", "/handoff"],
    ["rebalance", "/handoff"],
    ["How do I accept a WebSocket from a device?", "/project/examples/fleet"],
    ["accept sockets of devices", "/project/examples/fleet"]
  ] as const
  for (const [term, path] of terms) {
    needing(withChromium).it(`finds ${path} first for "${term}"`, async () => {
      const results = await resultsFor(term)
      assert.strictEqual(results[0]!.split("#")[0], path, results.join(" "))
    }, LOOK_MS)
  }

  for (const words of ["scale down", "scale in", "remove a node"]) {
    needing(withChromium).it(`finds the section on scaling down first for "${words}"`, async () => {
      assert.strictEqual((await resultsFor(words))[0], "/operate#scale-down-or-scale-in-remove-a-node")
    }, LOOK_MS)
  }

  const errors = [
    ["Why does my call fail with OutcomeUnknown after a deploy?", "/troubleshooting#a-call-fails"],
    ["I get a Timeout when I register a timer", "/troubleshooting#a-call-fails"],
    ["register throws NameTaken", "/troubleshooting#a-registration-fails"],
    ["What does the alert QuorumLost mean?", "/api/conditions#conditions"],
    ["how to handle StaleToken in a handler", "/api/sworm/namespaces/SwormError#staletoken"]
  ] as const
  for (const [question, section] of errors) {
    needing(withChromium).it(`finds the error first for "${question}"`, async () => {
      assert.strictEqual((await resultsFor(question))[0], section)
    }, LOOK_MS)
  }

  const searches = [
    ["send without waiting", "/calls#cast"],
    ["what a crash loses", "/failures#what-a-crash-loses"],
    ["which backend", "/backends#which-backend"],
    ["production", "/deploy#production"],
    ["client only", "/processes#a-client-only-node"],
    ["args in handler", "/processes"],
    ["How do I save state across a restart?", "/state#state-persistence"],
    ["How do I use my own service in a handler?", "/processes#use-services-in-a-handler"],
    ["docker", "/deploy#docker-compose"],
    ["counter", "/gossip#a-counter"],
    ["request reply", "/calls#call-a-process"],
    ["send a message to all processes", "/registry#broadcast"],
    ["cron", "/timers#cron-jobs"],
    ["web server", "/frameworks#call-processes-from-a-web-server"]
  ] as const
  /** Phrases that only the docstring of a function, an option or a module has. */
  const docstrings = [
    ["reported as a crash loop", "/api/observe#layer"],
    ["no tracing overhead", "/api/observe#tracelocalcalls"],
    ["reconnect to seeds and dead nodes", "/api/options"]
  ] as const
  for (const [words, path] of [...searches, ...docstrings]) {
    needing(withChromium).it(`has the right page among the first five results for "${words}"`, async () => {
      const results = await resultsFor(words)
      assert.isTrue(results.some((one) => one.startsWith(path)), results.join(" "))
    }, LOOK_MS)
  }
})
