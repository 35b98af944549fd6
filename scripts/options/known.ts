// Generates src/util/options/knownOptions.ts: the names and words that each function's options have, by their types.
import { join } from "node:path"
import ts from "typescript"
import type { OptionShape } from "../../src/util/options/optionMistakes.ts"
import { root } from "../run.ts"

/** The types of each set of options, as `file#name`. A backend takes the others' options, and says itself why they have no effect. */
const BACKENDS = "adapters/gossip/Options.ts#GossipOptions src/membership/strict/options.ts#StoreOptions"
const REGISTER = "src/SwormClient.ts#RegisterOptions"
const CALL = "src/Dispatch.ts#CallOptions"
const SERVED = "adapters/web/servedTypes.ts#ServedOptions adapters/web/servedTypes.ts#NameOptions"
const sources: Readonly<Record<string, string>> = {
  collection: "src/Collection.ts#CollectionOptions",
  keyRange: "src/Collection.ts#KeyBounds",
  list: "src/Collection.ts#ListOptions",
  find: "src/Index.ts#FindOptions",
  states: "src/States.ts#StatesOptions",
  processType: "src/Process.ts#Definition",
  implementation: "src/Process.ts#Implementation src/Sends.ts#Returning",
  timer: "src/Process.ts#TimerOptions",
  commit: "src/Process.ts#CommitOptions",
  send: "src/Sends.ts#SendOptions",
  view: "src/View.ts#ViewOptions",
  sworm: "src/Sworm.ts#SwormOptions src/Sworm.ts#SwormSchemas",
  daemons: "src/Daemons.ts#DaemonsOptions",
  singleton: "src/Daemons.ts#DaemonOptions",
  register: `${REGISTER} ${CALL}`,
  adopt: "src/Registry.ts#AdoptOptions src/Registry.ts#ReplaceOptions",
  call: CALL,
  follow: "src/SwormClient.ts#FollowOptions",
  select: "src/Registry.ts#Query",
  stored: "src/Registry.ts#DurableQuery",
  link: "src/Supervisor.ts#LinkOptions",
  reset: "src/Supervisor.ts#ResetOptions",
  plan: "src/Supervisor.ts#PlanChange",
  drain: "src/Handoff.ts#DrainOptions",
  spread: "src/Placement.ts#SpreadOptions",
  placement: "src/Placement.ts#Placement",
  node: "src/Node.ts#NodeOptions",
  network: "src/VirtualNetwork.ts#NetworkOptions",
  world: "src/testing/simulation/World.ts#WorldOptions",
  testCluster: "adapters/testing/types.ts#TestRunOptions",
  testNode: "adapters/testing/types.ts#TestNodeOptions",
  backend: BACKENDS,
  memory: `adapters/memory/mod.ts#MemoryOptions ${BACKENDS}`,
  postgres: `adapters/postgres/Options.ts#PostgresBackendOptions ${BACKENDS}`,
  postgresOnClient: `adapters/postgres/Options.ts#ClientBackendOptions ${BACKENDS}`,
  postgresClient: "adapters/postgres/Options.ts#SqlClientOptions",
  etcd: `adapters/etcd/Options.ts#EtcdBackendOptions ${BACKENDS}`,
  etcdClient: "adapters/etcd/client.ts#EtcdOptions",
  etcdMemory: "adapters/etcd/memory.ts#MemoryClientOptions",
  webSockets: "adapters/websocket/mod.ts#WebSocketOptions",
  dns: "adapters/discovery/dns.ts#DnsOptions",
  kubernetes: "adapters/discovery/kubernetes.ts#KubernetesOptions",
  consul: "adapters/discovery/consul.ts#ConsulOptions",
  multicast: "adapters/discovery/multicast.ts#MulticastOptions",
  etcdSource: "adapters/discovery/etcd.ts#EtcdSourceOptions",
  sql: "adapters/sql/mod.ts#SqlOptions",
  sqlite: "adapters/sql/mod.ts#SqliteOptions",
  backup: "adapters/sql/backup.ts#BackupOptions",
  keyValues: "adapters/snapshots/mod.ts#KeyValueOptions",
  web: `adapters/web/layer.ts#PathOptions ${SERVED}`,
  webPath: "adapters/web/layer.ts#PathOptions",
  served: SERVED,
  servedQuery: "adapters/web/servedQuery.ts#QueryOptions",
  webHandlers: "adapters/web/handlers.ts#HandlersOptions",
  webServer: "adapters/web/server.ts#ServerOptions",
  expose: "adapters/remote/exposed.ts#ExposeOptions",
  connect: "adapters/remote/clientLink.ts#ConnectOptions",
  promiseCall: "adapters/remote/promiseClient.ts#PromiseCallOptions adapters/remote/clients.ts#PaceOptions",
  pace: "adapters/remote/clients.ts#PaceOptions adapters/remote/promiseRunner.ts#AbortOptions",
  observe: "adapters/observe/server.ts#ServeOptions",
  setup: "adapters/setup/options.ts#SetupOptions",
  start: "adapters/setup/options.ts#SetupStartOptions"
}

const SLEEPING_NAMES = { sleepingNames: { removed: "Leave it out: idle durable processes always sleep" } }
const CLIENT_MIDDLEWARE = { clientMiddleware: { removed: "Leave it out: a provided client middleware always runs" } }
/** The options that have been removed from each set. They are part of the sets, so that a page doesn't load their messages. */
const REMOVED: Readonly<Record<string, OptionShape>> = {
  sworm: { names: { removed: 'Replace names: "durable" by durable: true and names: "memory" by durable: false' } },
  world: { transactions: { removed: "Leave it out: every store has transactions" } },
  call: CLIENT_MIDDLEWARE,
  register: CLIENT_MIDDLEWARE,
  backend: SLEEPING_NAMES,
  memory: SLEEPING_NAMES,
  postgres: SLEEPING_NAMES,
  postgresOnClient: SLEEPING_NAMES,
  etcd: SLEEPING_NAMES
}

/** Options whose value has options of its own. */
const NESTED = [
  "snapshot",
  "restartLimit",
  "tls",
  "tlsFiles",
  "ssl",
  "observe",
  "etcd",
  "auth",
  "rateLimit",
  "settings"
]

const membersOf = (type: ts.Type): ReadonlyArray<ts.Type> => type.isUnion() ? type.types : [type]

const isOurs = ({ symbol }: ts.Type): boolean =>
  symbol?.declarations?.every((one) => !one.getSourceFile().fileName.includes("node_modules")) === true

/** Returns what an option must be, if its type has no primitive member. */
const kindOf = (checker: ts.TypeChecker, members: ReadonlyArray<ts.Type>): "list" | "object" | undefined => {
  const given = members.filter(({ flags }) => !(flags & ts.TypeFlags.Undefined))
  if (given.length === 0 || !given.every(({ flags }) => flags & ts.TypeFlags.Object)) return undefined
  return given.every((type) => checker.isArrayType(type)) ? "list" : "object"
}

const shapeOf = (checker: ts.TypeChecker, types: ReadonlyArray<ts.Type>): OptionShape =>
  Object.fromEntries(
    types.flatMap(membersOf).flatMap((type) => checker.getPropertiesOfType(type)).map((option) => {
      const members = membersOf(checker.getTypeOfSymbol(option))
      const isOpen = members.some(({ flags }) =>
        flags & (ts.TypeFlags.String | ts.TypeFlags.TemplateLiteral | ts.TypeFlags.Number)
      )
      const literals = members.filter(({ flags }) => flags & (ts.TypeFlags.StringLiteral | ts.TypeFlags.BooleanLiteral))
      const words = isOpen
        ? []
        : literals.map((one) => JSON.parse(checker.typeToString(one)) as string | boolean).sort()
      const fields = NESTED.includes(option.name) ? shapeOf(checker, members.filter(isOurs)) : undefined
      const takesObjects = words.length > 0 && fields === undefined &&
        members.some(({ flags }) => !(flags & (ts.TypeFlags.Literal | ts.TypeFlags.Undefined)))
      const kind = kindOf(checker, members)
      return [option.name, {
        ...kind && { kind },
        ...words.length > 0 && { words },
        ...fields && { fields },
        ...takesObjects && { takesObjects }
      }]
    })
  )

export const knownOptions = (): string => {
  const placesOf = (text: string) => text.split(" ").map((place) => place.split("#") as [file: string, name: string])
  const files = Object.values(sources).flatMap(placesOf).map(([file]) => join(root, file))
  const program = ts.createProgram(files, { module: ts.ModuleKind.NodeNext, strict: true, types: [] })
  const checker = program.getTypeChecker()
  const typeAt = ([file, name]: readonly [string, string]): ts.Type => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(join(root, file))!)!
    const type = checker.getDeclaredTypeOfSymbol(checker.tryGetMemberInModuleExports(name, module)!)
    return checker.getBaseConstraintOfType(type) ?? type
  }
  return [
    "// deno-fmt-ignore-file",
    "/** The options of each public function. Generated from their types by `node scripts/options.ts`. */",
    'import type { OptionShape } from "./optionMistakes.ts"\n',
    ...Object.entries(sources).map(([name, places]) => {
      const shape = JSON.stringify({ ...shapeOf(checker, placesOf(places).map(typeAt)), ...REMOVED[name] })
      return `export const ${name}: OptionShape = ${shape.replace(/"(\w+)":/g, "$1: ").replaceAll(",", ", ")}`
    })
  ].join("\n") + "\n"
}
