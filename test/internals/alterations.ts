/** Changes that a release of Effect could make to its internals, and what `program.ts` must do after each change. */

/** Replaces a pattern in the modules of Effect whose paths begin with `module`. */
export type Edit = readonly [module: string, pattern: RegExp, replacement: string]

export interface Alteration {
  readonly title: string
  readonly edits: ReadonlyArray<Edit>
  /** The probes that must fail. */
  readonly probes: ReadonlyArray<string>
  /** How the program's outcome differs from its usual outcome. */
  readonly outcome?: object | "no start"
}

const RUNTIME = "internal/effect.js"

export const ALTERATIONS: ReadonlyArray<Alteration> = [
  {
    title: "renames the stack of a fiber, a waiting workflow releases its permit",
    edits: [["", /\b_stack\b/g, "_frames"]],
    probes: ["finalizers"],
    outcome: { passes: 2 }
  },
  {
    title: "renames the finalizer of a frame, a waiting workflow releases its permit",
    edits: [[RUNTIME, /this\.onExit\b/g, "this.finalize"]],
    probes: ["finalizers"],
    outcome: { passes: 2 }
  },
  {
    title: "wraps a step in no finalizer, a waiting workflow releases its permit",
    edits: [["workflow/DurableDeferred.js", /wrapActivityResult\((engine\.deferredResult\(\w+\)), \w+\)/g, "$1"]],
    probes: ["finalizers"],
    outcome: { passes: 2 }
  },
  {
    title: "has no supervisors, the workflow engine doesn't start",
    edits: [["Effect.js", /withSupervisor: /g, "supervised: "]],
    probes: ["supervisors"],
    outcome: "no start"
  },
  {
    title: "changes the id of the Redacted schema, secrets stay hidden",
    edits: [["", /effect\/schema\/Redacted/g, "effect/Secret"]],
    probes: ["Redacted schema"]
  },
  {
    title: "gives the Redacted schema no id, secrets stay hidden",
    edits: [["Schema.js", /id: "effect\/schema\/Redacted",/g, ""]],
    probes: ["Redacted schema", "journal secrets"]
  },
  {
    title: "changes the id of the HashSet schema, states are still stored",
    edits: [["", /effect\/schema\/HashSet/g, "effect/Set"]],
    probes: ["hash collections"]
  },
  {
    title: "renames the interruptible flag, cleanups still count",
    edits: [["", /\b(this|fiber\d*|parent\w*)\.interruptible\b/g, "$1.canInterrupt"]],
    probes: ["interruptible flag"]
  },
  {
    title: "renames the children of a fiber, calls work",
    edits: [["", /\b_children\b/g, "_forks"]],
    probes: ["child fibers"]
  },
  {
    title: "changes the key of client middleware, a call that needs the middleware is not sent",
    edits: [["rpc/", /\/Client`/g, "/ClientSide`"]],
    probes: ["client middleware"],
    outcome: { signed: "CallError" }
  },
  {
    title: "renames the step counter, calls work",
    edits: [["", /currentOpCount/g, "steps"]],
    probes: ["step counter"]
  },
  {
    title: "wraps the effects that a generator yields, calls work",
    edits: [["", /new SingleShotGen\(this\)/g, "new SingleShotGen(suspend(() => this))"]],
    probes: ["effect iterator"]
  },
  {
    title: "shares the prototype of exits, other effects don't count as exits",
    edits: [["Exit.js", /= exitVoid;/g, "= Object.assign({}, Object.getPrototypeOf(exitVoid), exitVoid);"]],
    probes: ["exit prototype"]
  },
  {
    title: "renames the map of a context, calls work",
    edits: [["", /mapUnsafe/g, "serviceMap"]],
    probes: ["context map"]
  },
  {
    title: "renames a check, the node runs",
    edits: [["", /effect\/schema\/isInt"/g, 'effect/schema/integer"']],
    probes: ["check names"]
  },
  {
    title: "looks services up in its run loop, the node runs",
    edits: [[
      RUNTIME,
      /current\[evaluate\]\(this\)/g,
      "(ServiceTypeId in current ? ServiceProto : current)[evaluate].call(current, this)"
    ]],
    probes: ["service lookup"]
  },
  {
    title: "renames its error printer, the node runs",
    edits: [["", /\bcausePrettyError\b/g, "printError"]],
    probes: ["error printer"]
  },
  {
    title: "derives the ids of executions differently, workflows run",
    edits: [["workflow/Workflow.js", /_tag\.length\}:/g, "_tag.length}/"]],
    probes: ["execution ids"]
  },
  {
    title: "names the deferreds of jobs differently, a job runs once",
    edits: [["workflow/DurableQueue.js", /deferred\.name\}\//g, "deferred.name}#"]],
    probes: ["job tokens"]
  },
  {
    title: "stores the value of a Ref elsewhere, the node doesn't start",
    edits: [["", /\.current\b/g, ".content"]],
    probes: ["Ref writes"],
    outcome: "no start"
  },
  {
    title: "puts a primary key on each payload instead of its class, the node doesn't start",
    edits: [["rpc/Rpc.js", /(\[symbol\d*\])\(\) \{/g, "$1 = () => {"]],
    probes: ["primary keys"],
    outcome: "no start"
  },
  {
    title: "interrupts fibers without their method, the workflow engine doesn't start",
    edits: [[RUNTIME, /(\w+)\.interruptUnsafe\(/g, "FiberImpl.prototype.interruptUnsafe.call($1, "]],
    probes: ["interruptions"],
    outcome: "no start"
  },
  {
    title: "renames the steps of races, the workflow engine doesn't start",
    edits: [["workflow/", /`raceAll\//g, "`race/"]],
    probes: ["step names"],
    outcome: "no start"
  },
  {
    title: "hashes ids without the WebCrypto service, the workflow engine doesn't start",
    edits: [["workflow/", /webCryptoDigest\(\w+/g, "webCryptoDigest(globalThis.crypto"]],
    probes: ["id hashing"],
    outcome: "no start"
  }
]
