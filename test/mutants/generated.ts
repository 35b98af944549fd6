/** Bugs that measure the generated programs. No test, seed or scenario is named for them: the generator has to find each by itself. */
import { edit, type Mutant } from "./mutant.ts"

const ofPrograms = { rule: "generated programs", programs: true } as const
const lifecycle = "src/process/lifecycle/lifecycle.ts"
const takeover = "src/supervisor/takeover.ts"
const finalStates = "src/replicas/finalStates.ts"

export const generatedMutants: ReadonlyArray<Mutant> = [
  {
    id: "timers-late",
    what: "every timer fires five seconds late",
    ...ofPrograms,
    edits: edit(
      "src/process/timers/timerScheduler.ts",
      "[timer.id, Retries.dueMs(process, timer)]",
      "[timer.id, Retries.dueMs(process, timer) + 5000]"
    )
  },
  {
    id: "crash-rejects-queue",
    what: "a crash rejects all waiting messages",
    ...ofPrograms,
    edits: edit(
      lifecycle,
      'if (plan.messages === "queue") return stop',
      'if (plan.messages === "queue" && cause !== "crash") return stop'
    )
  },
  {
    id: "move-keeps-run",
    what: "a move doesn't end run first, and loses the change of its finalizer",
    ...ofPrograms,
    edits: edit(
      "src/process/lifecycle/status.ts",
      'streams: "end if changed", run: "end"',
      'streams: "end if changed", run: "continue"'
    )
  },
  {
    id: "restart-unpublished",
    what: "followers aren't notified after a restart",
    ...ofPrograms,
    edits: edit(lifecycle, "    process.existing.followers?.publish()\n", "")
  },
  {
    id: "crash-forgets-keys",
    what: "a crash forgets the stored idempotency keys",
    ...ofPrograms,
    edits: edit(
      "src/process/state/processImage.ts",
      "type.hasState ? restored?.answers : this.#parts.answers",
      "type.hasState ? undefined : this.#parts.answers"
    )
  },
  {
    id: "passive-state-dropped",
    what: "a node that loses its lease doesn't keep the state of a passive process",
    ...ofPrograms,
    edits: edit(
      finalStates,
      'image === "parked" && mode',
      'image === "parked" && process.status !== "passive" && mode'
    )
  },
  {
    id: "failed-move-stays-frozen",
    what: "a failed move leaves the process frozen",
    ...ofPrograms,
    // The reconciler resumes any process that is frozen without an operation, so the first edit alone has no effect.
    edits: [
      ...edit(
        "src/handoff/source.ts",
        "for (const offer of offers) if (!prepared.includes(offer)) this.#resume(offer)",
        ""
      ),
      ...edit("src/protocol/rules/decide.ts", 'if (running === "frozen") return { _tag: "Resume", epoch }', "")
    ]
  },
  {
    id: "kept-state-lost-silently",
    what: "the loss of a state that was kept after a lost lease isn't reported",
    ...ofPrograms,
    edits: edit(
      finalStates,
      "if (isLost === true) reportLoss(this.#core, this.#lossOf(state))",
      "if (isLost === true && state.snapshot === undefined) reportLoss(this.#core, this.#lossOf(state))"
    )
  },
  {
    id: "move-stores-no-state",
    what: "a move doesn't store its state on a strict backend",
    ...ofPrograms,
    edits: edit(
      "src/handoff/moveOnStrictBackend.ts",
      "if (!withState || hasRow(process)) return Exit.void",
      "if (withState || !withState) return Exit.void"
    )
  },
  {
    id: "rollback-keeps-memo",
    what: "a rollback leaves the memo as the turn has set it",
    ...ofPrograms,
    edits: edit(
      "src/process/state/processImage.ts",
      "isStopDue, lastWrite, ledger, memo })",
      "isStopDue, lastWrite, ledger })"
    )
  },
  {
    id: "memo-unreported",
    what: "the listener of the memo is not called after a commit",
    ...ofPrograms,
    edits: edit("src/process/localProcess.ts", "this.image.history.memo?.publish()", "")
  },
  {
    id: "stale-ref-commits",
    what: "a turn that changes the Ref of an earlier start succeeds without that change",
    ...ofPrograms,
    edits: edit(
      "src/process/state/processImage.ts",
      'this.ifOpen(writer)?.abort(new CallError({ name: this.process.name, code: "Encoding", detail: STALE_REF_DETAIL }))',
      ""
    )
  },
  {
    id: "full-home-blocks",
    what: "a process waits for its full home although another node has room",
    ...ofPrograms,
    edits: [
      ...edit(takeover, "other === undefined || isFull(other) ? choice : other", "choice"),
      ...edit(takeover, "slot === undefined || memory.isFull() ?", "slot === undefined ?"),
      ...edit(
        takeover,
        "memory.isFull() && !this.#isBusyWith(sworm, name)\n          ? Exit.succeed(false)\n          : ",
        ""
      )
    ]
  },
  {
    id: "woken-without-room",
    what: "a full node wakes all overdue processes",
    ...ofPrograms,
    edits: edit("src/durable/names/dueNames.ts", "if (unstarted.size >= MAX_UNSTARTED) return false", "")
  },
  {
    id: "timer-without-first-state",
    what: "a timer from the first init is stored without the first state",
    ...ofPrograms,
    edits: edit(
      "src/process/state/processSnapshots.ts",
      "image.timers.length > 0 &&\n      !areSameTimers",
      "image.timers.length < 0 && !areSameTimers"
    )
  }
]
