/** The fixtures that the quick and long tests of resumed `temporary` processes share. */
import { Effect, Layer, Ref, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

export type Run = (self: Process.Self<number>) => Effect.Effect<unknown, unknown, Scope.Scope>

export const NAME = "chat"
export const KEPT_WARNING = 'is "temporary", but keeps its state'

export const listen: Run = () => Effect.never
export const failAfter = (millis: number): Run => () => Effect.delay(Effect.die("not connected"), millis)

interface ChatOptions extends TestCluster.TestClusterOptions {
  readonly restart?: "permanent" | "transient" | "temporary" | undefined
  /** Whether the type declares a state, which is then stored. Default `true`. */
  readonly hasState?: boolean | undefined
  /** The `run` of the first start. Default `listen`. */
  readonly run?: Run | undefined
}

const programOf = ({ hasState = true, restart = "temporary", run = listen }: ChatOptions) => {
  const protocol = [Rpc.make("Say", { success: Schema.Int }), Rpc.make("Remind"), Rpc.make("Crash")] as const
  const Chat = Process.make("Chat", { state: hasState ? Schema.Int : undefined as never, restart, protocol })
  class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}
  /** Only the next start uses `nextRun`. Later starts find the program ready, and listen. */
  const script = { nextRun: run, starts: 0 }
  const ChatLayer = Chats.toLayer(Chat, {
    init: () => Effect.succeed(0),
    run: (self) =>
      Effect.suspend(() => {
        const { nextRun } = script
        Object.assign(script, { nextRun: listen, starts: script.starts + 1 })
        return Effect.asVoid(nextRun(self))
      }),
    handlers: {
      Say: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Remind: (_, { timers }) => timers.after("Say", "40 seconds"),
      Crash: () => Effect.die("a bug")
    }
  })
  return { Chat, Chats, Live: Layer.provide(Chats.layer, ChatLayer), script }
}

type Program = ReturnType<typeof programOf>

const helpersOf = (cluster: TestCluster.Cluster<InstanceType<Program["Chats"]>>, { Chat, Chats, script }: Program) => {
  const chat = cluster.client(Chats).client(Chat, NAME)
  const hasStarted = cluster.eventually(Effect.sync(() => script.starts > 0))
  /** Ends all nodes, and starts one again. `starts` then counts from zero. */
  const restartAll = Effect.fnUntraced(function* (nextRun: Run = listen, how: "kill" | "stop" = "stop") {
    for (const node of cluster.nodes) yield* cluster[how](node)
    Object.assign(script, { nextRun, starts: 0 })
    yield* cluster.add("a")
  })
  const resident = Effect.suspend(() =>
    cluster.on(cluster.nodes[0]!, Supervisor.Supervisor.use((supervisor) => supervisor.which(Chats.key)))
  )
  return {
    chat,
    cluster,
    hasStarted,
    restartAll,
    script,
    host: cluster.nodeOf(Chats, NAME),
    register: cluster.client(Chats).register(NAME, Chat, {}),
    /** Restarts all nodes, and waits until `run` has resumed. */
    resume: (...args: Parameters<typeof restartAll>) => Effect.andThen(restartAll(...args), hasStarted),
    /** Waits until the process has fallen asleep, or has been deleted. */
    leavesMemory: cluster.eventually(resident, ({ length }) => length === 0),
    /** Returns the number of the message, or the reason of the error. */
    say: Effect.catch(chat.Say(), ({ reason }) => Effect.succeed(reason))
  }
}

/** Runs a test on one node, after a `temporary` process has been registered. */
export const withChat = (
  { hasState, restart, run, ...clusterOptions }: ChatOptions,
  test: (helpers: ReturnType<typeof helpersOf>) => ReturnType<TestCluster.TestBody<never>>
): Promise<void> => {
  const program = programOf({ hasState, restart, run })
  return TestCluster.run(program.Live, { nodes: ["a"], ...clusterOptions }, function* (cluster) {
    const helpers = helpersOf(cluster, program)
    yield* helpers.register
    yield* Effect.gen(() => test(helpers))
  })
}
