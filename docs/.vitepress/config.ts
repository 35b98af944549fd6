import { readFileSync } from "node:fs"
import { type DefaultTheme, defineConfig, type Plugin } from "vitepress"
import { anchorOf } from "../../scripts/anchors.ts"
import { apiSections, apiTables, routeOf } from "../../scripts/apiModules.ts"
import { writeLlmsText } from "../../scripts/llms.ts"
import { contents, core, titleOf } from "../../scripts/manual.ts"
import { withProjectLinks } from "../../scripts/pages.ts"
import { siteBase } from "../../scripts/siteBase.ts"
import { writeSlashTwins } from "../../scripts/slashTwins.ts"
import { enrichGuide } from "./guides.ts"
import { releaseTypes, typeHovers } from "./hovers.ts"
import { searchOptions } from "./search.ts"
import { labelCells } from "./tables.ts"

type Item = DefaultTheme.SidebarItem

const docs = new URL("../", import.meta.url)

const readJson = (path: string): unknown => JSON.parse(readFileSync(new URL(path, docs), "utf8"))

const page = (text: string, link: string): Item => ({ text, link })

/** For people who use Sworm: the core, and then each kind of product. The sidebar omits the part of a title after a colon. */
const using: Array<Item> = Object.entries(contents).map(([text, pages]) => ({
  text,
  collapsed: !(text in core),
  items: pages.map((name) => page(titleOf(name).split(":")[0]!, `/${name}`))
}))

const tables: Item = {
  text: "Tables",
  collapsed: false,
  items: Object.entries(apiTables).map(([name, title]) => page(title, `/api/${name}`))
}

/** The API's modules, in the sections of the manual. */
const api: Array<Item> = Object.entries(apiSections).map(([text, modules]) => ({
  text,
  collapsed: false,
  items: modules.map((module) => page(module.name, routeOf(module)))
}))

const toManual: Item = { text: "Using Sworm", items: [page("The manual", "/install")] }

/** For people who work on it. */
const working: Array<Item> = [
  {
    text: "Working on Sworm",
    items: [
      page("Contributing", "/project/contributing"),
      page("Development", "/internals/development"),
      page("The code", "/internals/code"),
      page("Protocol", "/internals/protocol"),
      page("Protocol of partitions", "/internals/partitions"),
      page("Protocol of storage", "/internals/storage"),
      page("Requests between nodes", "/internals/requests"),
      page("Protocol of web clients", "/internals/web"),
      page("Stored formats", "/internals/formats"),
      page("Dumps of stored data", "/internals/dumps"),
      page("Decisions", "/internals/decisions"),
      page("Reliances on internals", "/internals/reliances"),
      page("How Sworm is tested", "/internals/testing"),
      page("Generated programs", "/internals/programs"),
      page("Benchmarks", "/project/bench")
    ]
  },
  toManual
]

const workingPaths = ["/project/contributing", "/project/bench", "/internals/"]

/** A compiled page has no unused code, and Rollup's search for such code is slow in the nested calls of hovers. */
const withoutTreeShakingOfPages: Plugin = {
  name: "pages-without-tree-shaking",
  transform: (_, id) => id.endsWith(".md") ? { moduleSideEffects: "no-treeshake" } : undefined
}

/** Where the sources are, if the package says so. */
const { repository } = readJson("../package.json") as { readonly repository?: string | { readonly url: string } }
const sources = (typeof repository === "string" ? repository : repository?.url)?.replace(/^git\+|\.git$/g, "")

export default defineConfig({
  title: "Sworm",
  description: "A distributed process registry and supervisor for Effect programs in Deno, Bun and Node",
  base: siteBase,
  head: [["link", { rel: "icon", type: "image/svg+xml", href: `${siteBase}favicon.svg` }]],
  cleanUrls: true,
  // a link to a page that is not there fails the build; examples may name servers on this machine
  ignoreDeadLinks: "localhostLinks",
  markdown: {
    anchor: { slugify: anchorOf },
    codeTransformers: typeHovers,
    config: (markdown) => {
      markdown.core.ruler.push("guides", enrichGuide)
      markdown.core.ruler.push("table-labels", labelCells)
      markdown.core.ruler.before("block", "project-links", (state) => {
        state.src = withProjectLinks(`docs/${state.env.relativePath}`, state.src)
      })
    }
  },
  vite: { plugins: [withoutTreeShakingOfPages, { name: "release-types", buildEnd: releaseTypes }] },
  transformPageData: ({ frontmatter, relativePath }) => {
    if (relativePath.startsWith("api/") && !(relativePath.slice(4, -3) in apiTables)) {
      frontmatter["pageClass"] = "reference"
    }
    if (/^(project|internals)\//.test(relativePath)) frontmatter["pageClass"] = "sources"
  },
  buildEnd: ({ outDir, site }) => {
    writeLlmsText(outDir, site.description)
    writeSlashTwins(outDir, siteBase)
  },
  themeConfig: {
    search: { provider: "local", options: searchOptions },
    nav: [
      { text: "Manual", link: "/install" },
      { text: "Guarantees", link: "/guarantees" },
      { text: "Options", link: "/api/options" },
      { text: "Examples", link: "/project/examples/" },
      { text: "API", link: "/api/" },
      {
        text: "Project",
        items: [
          { text: "Changelog", link: "/project/changelog" },
          { text: "Contributing", link: "/project/contributing" },
          ...(sources === undefined ? [] : [{ text: "Sources", link: sources }])
        ]
      }
    ],
    notFound: {
      title: "PAGE NOT FOUND",
      quote: "The manual has no page at this address. Check the address, or use the search above.",
      linkText: "Go to the home page"
    },
    outline: [2, 3],
    // the first that fits: "/" fits all
    sidebar: {
      ...Object.fromEntries(workingPaths.map((path) => [path, working])),
      "/api/": [page("Overview", "/api/"), tables, ...api, toManual],
      "/": using
    }
  }
})
