// The table of contents of the API reference: the modules in the manual's sections, under the names that its examples use.

/** A page of the API reference. */
export interface ApiModule {
  readonly name: string
  /** The file that typedoc writes below `docs/api`, without its extension. */
  readonly page: string
  /** The statement that imports the module, unless programs reach it through another module. */
  readonly statement?: string
}

/** The name of a module's page. Vitepress, and disks that ignore case, take `Index` for the first page of its folder. */
export const pageOfModule = (path: string): string => path.replace(/\bIndex$/, "Indexes")

/** Namespaces that an entry point exports. The main entry point is `sworm`. */
const namespaces = (entry: string, ...names: ReadonlyArray<string>): ReadonlyArray<ApiModule> =>
  names.map((name) => ({
    name,
    page: pageOfModule(`${entry}/namespaces/${name}`),
    statement: `import { ${name} } from "@sworm/sworm${entry === "sworm" ? "" : `/${entry}`}"`
  }))

/** An entry point of the package. If it has namespaces, its page is the `index` of a folder. */
const entryPoint = (name: string, page: string = name.toLowerCase(), clause: string = `* as ${name}`): ApiModule => ({
  name,
  page,
  statement: `import ${clause} from "@sworm/sworm/${page.split("/")[0]}"`
})

/** The modules of each section, beginning with those that most programs need. */
export const apiSections: Readonly<Record<string, ReadonlyArray<ApiModule>>> = {
  "Core": [
    ...namespaces("sworm", "Process", "Sworm"),
    { name: "Handlers and self", page: "sworm/namespaces/HandlersAndSelf" },
    { name: "SwormClient", page: "sworm/namespaces/SwormClient" },
    ...namespaces("sworm", "SwormError", "Registry", "Supervisor", "Membership"),
    entryPoint("Discover", "discovery"),
    ...namespaces("sworm", "Discovery", "Handoff", "Placement"),
    ...namespaces("backend", "Engine"),
    ...namespaces("testing", "TestCluster", "Simulation", "VirtualNetwork")
  ],
  "Backends": [
    entryPoint("Setup"),
    ...namespaces("sworm", "Memory"),
    entryPoint("Gossip"),
    entryPoint("Postgres"),
    entryPoint("Etcd", "etcd/index"),
    { name: "Etcd.EtcdMemory", page: "etcd/namespaces/EtcdMemory" },
    entryPoint("WebSocketTransport", "websocket"),
    ...namespaces("sworm", "Tally", "Fenced", "Node", "Transport"),
    entryPoint("Backend", "backend/index", "type { SharedStore }"),
    ...namespaces("testing", "Conformance")
  ],
  "Durable data": [
    ...namespaces("sworm", "Versions", "Collection", "Log", "Index"),
    entryPoint("Projection"),
    ...namespaces("sworm", "Sends"),
    entryPoint("Inbox"),
    entryPoint("Workflows", "workflow"),
    entryPoint("Sql"),
    entryPoint("Snapshots"),
    ...namespaces("sworm", "SnapshotStore")
  ],
  "Web": [
    entryPoint("Web"),
    entryPoint("Remote"),
    ...namespaces("sworm", "View"),
    entryPoint("useView (React)", "react", "{ useView }"),
    entryPoint("useView (Preact)", "preact", "{ useView }"),
    entryPoint("Room"),
    entryPoint("Yjs")
  ],
  "Operate": [entryPoint("Observe"), ...namespaces("sworm", "States"), entryPoint("Cli")]
}

export const apiModules: ReadonlyArray<ApiModule> = Object.values(apiSections).flat()

/** The address of a module's page on the site. */
export const routeOf = ({ page }: ApiModule): string => `/api/${page.replace(/\/index$/, "/")}`

/** The title of each page that scripts/tables.ts generates, by its name below `docs/api`. */
export const apiTables = {
  options: "Options and limits",
  subcommands: "Subcommands",
  conditions: "Conditions",
  metrics: "Metrics",
  routes: "Routes of the admin API"
} as const
