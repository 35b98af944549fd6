import { existsSync, readdirSync, readFileSync } from "node:fs"
import { type DefaultTheme, defineConfig } from "vitepress"
import { anchorOf } from "../../scripts/anchors.ts"

type Item = DefaultTheme.SidebarItem

const docs = new URL("../", import.meta.url)

const readJson = (path: string): unknown => JSON.parse(readFileSync(new URL(path, docs), "utf8"))

/** The pages of a folder under the titles they give themselves. */
const pagesOf = (folder: string): Array<Item> => {
  const path = new URL(`${folder}/`, docs)
  if (!existsSync(path)) return []
  return readdirSync(path).filter((name) => name.endsWith(".md") && name !== "index.md").sort().map((name) => ({
    text: /^# (.+)$/m.exec(readFileSync(new URL(name, path), "utf8"))?.[1] ?? name,
    link: `/${folder}/${name.replace(/\.md$/, "")}`
  }))
}

/** The API's pages, as typedoc lists them; it writes them before the site is built. */
const api = (): Array<Item> =>
  existsSync(new URL("api/typedoc-sidebar.json", docs)) ? readJson("api/typedoc-sidebar.json") as Array<Item> : []

const page = (text: string, link: string): Item => ({ text, link })

/** For people who use Sworm. */
const using: Array<Item> = [
  { text: "Start", items: [page("Getting started", "/start"), page("Concepts", "/concepts")] },
  {
    text: "Guides",
    items: [
      page("Supervision", "/supervision"),
      page("The registry", "/registry"),
      page("Placement", "/placement"),
      page("When processes move", "/redistribution"),
      page("Handoff and snapshots", "/handoff"),
      page("Storage", "/storage"),
      page("Durable names", "/durable-names"),
      page("Following a state", "/following"),
      page("Idempotent calls", "/idempotent-calls"),
      page("Reach from a browser", "/reach"),
      page("Writing a page", "/page"),
      page("Simulating your processes", "/simulation")
    ]
  },
  { text: "Recipes", link: "/recipes/", items: [...pagesOf("recipes"), page("Examples", "/project/examples/")] },
  {
    text: "Backends",
    items: [
      page("Which one", "/concepts#backends-and-their-services"),
      page("PostgreSQL", "/postgres"),
      page("Etcd", "/etcd"),
      page("Writing an adapter", "/adapter")
    ]
  },
  {
    text: "Operation",
    items: [
      page("Deploying", "/deploy"),
      page("Finding peers", "/discovery"),
      page("Monitoring and operating", "/operate"),
      page("Consistency and limits", "/consistency"),
      page("Security", "/security"),
      page("Troubleshooting", "/troubleshooting"),
      page("Upgrading", "/upgrading"),
      page("Performance", "/performance"),
      page("Scale", "/scale")
    ]
  },
  { text: "Reference", items: [page("API", "/api/"), page("Changelog", "/project/changelog")] },
  { text: "Moving from others", items: [page("Coming from another library", "/coming-from")] }
]

/** For people who work on it. */
const working: Array<Item> = [
  {
    text: "Working on Sworm",
    items: [
      page("Contributing", "/project/contributing"),
      page("Protocol", "/protocol"),
      page("How Sworm is simulated", "/simulated"),
      page("Mutants", "/mutants"),
      page("Soak", "/soak"),
      page("Acceptance", "/acceptance"),
      page("Benchmarks", "/project/bench")
    ]
  },
  { text: "Decisions", items: pagesOf("decisions") },
  { text: "Using Sworm", items: [page("The manual", "/start")] }
]

const workingPaths = [
  "/project/contributing",
  "/project/bench",
  "/protocol",
  "/simulated",
  "/mutants",
  "/soak",
  "/acceptance",
  "/decisions/"
]

/** What people look for is on the manual's pages first. It is sent to the browser as text, so it uses nothing from here. */
const boostDocument = (id: string): number =>
  /^\/(protocol|simulated|mutants|soak|acceptance|decisions|project\/(contributing|bench))\b/.test(id)
    ? 0.1
    : /^\/(api|project)\//.test(id)
    ? 0.3
    : 1

/** Where the sources are, if the package says so. */
const { repository } = readJson("../package.json") as { readonly repository?: string | { readonly url: string } }
const sources = (typeof repository === "string" ? repository : repository?.url)?.replace(/^git\+|\.git$/g, "")

export default defineConfig({
  title: "Sworm",
  description: "A cluster-wide process registry and supervisor for Effect programs in Deno, Bun and Node",
  head: [["link", { rel: "icon", type: "image/svg+xml", href: "/favicon.svg" }]],
  cleanUrls: true,
  // a link to a page that is not there fails the build; examples may name servers on this machine
  ignoreDeadLinks: "localhostLinks",
  markdown: { anchor: { slugify: anchorOf } },
  themeConfig: {
    search: { provider: "local", options: { miniSearch: { searchOptions: { boostDocument } } } },
    nav: [
      { text: "Manual", link: "/start" },
      { text: "Examples", link: "/project/examples/" },
      { text: "API", link: "/api/" },
      { text: "Changelog", link: "/project/changelog" },
      { text: "Contributing", link: "/project/contributing" },
      ...(sources === undefined ? [] : [{ text: "Sources", link: sources }])
    ],
    outline: [2, 3],
    // the first that fits: "/" fits all
    sidebar: {
      ...Object.fromEntries(workingPaths.map((path) => [path, working])),
      "/api/": [{ text: "API", link: "/api/", items: api() }, {
        text: "Using Sworm",
        items: [page("The manual", "/start")]
      }],
      "/": using
    }
  }
})
