/** The dashboard page for one process: where the process runs and why, its history, and its current work. */
import type { ProcessDetails } from "../../../../src/services/inspection/processDetails.ts"
import type { Explanation } from "../../../../src/Supervisor.ts"
import { compareNames } from "../../../../src/util/compareNames.ts"
import type { ComponentChildren } from "preact"
import { useState } from "preact/hooks"
import { Loaded, NodeLink, Status, Time } from "./components.tsx"
import { Action } from "./confirm.tsx"
import { Contents } from "./contents.tsx"
import { countOf, formatMs } from "./format.ts"
import { useLive, useView } from "./liveData.ts"
import type { Level } from "./nodes.ts"
import { request } from "./requests.ts"
import { Sends } from "./sends.tsx"

const REFRESH_MS = 2000

type ProcessReport = Explanation & Partial<ProcessDetails>

interface ProcessAddress {
  readonly sworm: string
  readonly name: string
}

const LEVELS: Readonly<Partial<Record<ProcessReport["status"], Level>>> = {
  down: "critical",
  waiting: "warning",
  moving: "warning",
  "not registered": "unknown"
}

const Fact = ({ children, label }: { readonly label: string; readonly children: ComponentChildren }) => (
  <div>
    <dt>{label}</dt>
    <dd>{children}</dd>
  </div>
)

/** Summarizes the waiting messages, as in "3 messages: 2 × Get, Add". */
const mailboxText = (waiting: number, mailbox: ProcessDetails["mailbox"] = []): string => {
  const counts = new Map<string, number>()
  for (const { message } of mailbox) counts.set(message, (counts.get(message) ?? 0) + 1)
  const messages = [...counts].map(([message, count]) => count === 1 ? message : `${count} × ${message}`)
  if (mailbox.length < waiting) messages.push("…")
  return waiting === 0 ? "empty" : `${countOf(waiting, "message")}: ${messages.join(", ")}`
}

const Facts = ({ report }: { readonly report: ProcessReport }) => {
  const { aliases = [], aliveSince, groups = [], holder, keptBy, mailbox, metadata, timers = [], type, waiting } =
    report
  return (
    <dl class="facts">
      {type === undefined ? null : <Fact label="Type">{type}</Fact>}
      {waiting === undefined ? null : <Fact label="Mailbox">{mailboxText(waiting, mailbox)}</Fact>}
      {aliveSince === undefined ? null : (
        <Fact label="State kept since">
          <Time ms={aliveSince} />
        </Fact>
      )}
      {keptBy.length === 0 ? null : <Fact label="Copies of its state">{keptBy.join(", ")}</Fact>}
      {aliases.length === 0 ? null : <Fact label="Other names">{aliases.join(", ")}</Fact>}
      {groups.length === 0 ? null : <Fact label="Groups">{groups.join(", ")}</Fact>}
      {timers.length === 0 ? null : (
        <Fact label="Timers">
          {timers.map(({ atMs, everyMs, id, message }) => (
            <div key={id}>
              {message} {everyMs === undefined
                ? (
                  <>
                    at <Time ms={atMs} />
                  </>
                )
                : `every ${formatMs(everyMs)}`}
            </div>
          ))}
        </Fact>
      )}
      {metadata === undefined || metadata === null ? null : (
        <Fact label="Metadata">
          <pre>{JSON.stringify(metadata, null, 2)}</pre>
        </Fact>
      )}
      {holder === undefined ? null : <Fact label="Epoch">{holder.epoch}</Fact>}
    </dl>
  )
}

/** Shows the live value of a view that the process type declares. */
const View = ({ name, sworm, view }: ProcessAddress & { readonly view: string }) => (
  <Loaded live={useView({ sworm, name, view })}>
    {(value) => <pre>{JSON.stringify(value, null, 2)}</pre>}
  </Loaded>
)

const moveQuestion = ({ home, isRebalanced, name, sworm }: ProcessReport & ProcessAddress, target: string): string =>
  `Move ${name} to ${target}?${
    isRebalanced && target !== home ? ` It stays there until the hosts of ${sworm} or their labels change.` : ""
  }`

const RESTART_CONSEQUENCES: Readonly<Record<NonNullable<ProcessReport["restart"]> | "unknown", string>> = {
  "keeps state": "It continues as after a crash, and loses no state.",
  "erases state": "This erases its state, apart from what a snapshot has saved.",
  deletes: "It is temporary, so this deletes it and its state.",
  unknown: "Its node has not said whether this erases its state."
}

/** Renders the buttons that move, restart and delete a process. */
const Actions = ({ onDone, ...report }: ProcessReport & ProcessAddress & { readonly onDone: () => void }) => {
  const { candidates, holder, name, restart, status, sworm } = report
  const isSupervised = status !== "adopted"
  const targets = candidates.map(({ node }) => node).filter((node) => node !== holder?.node).sort(compareNames)
  const [chosenNode, setChosenNode] = useState("")
  const target = targets.includes(chosenNode) ? chosenNode : targets[0]
  const makeAction = (path: string, extraFields: object = {}) => async (): Promise<void> => {
    await request(path, { body: { sworm, name, ...extraFields } })
    onDone()
  }
  return (
    <div class="actions">
      {target === undefined || !isSupervised ? null : (
        <>
          <label>
            Move to{" "}
            <select value={target} onChange={({ currentTarget: { value } }) => setChosenNode(value)}>
              {targets.map((node) => <option key={node} value={node}>{node}</option>)}
            </select>
          </label>
          <Action label="Move" question={moveQuestion(report, target)} act={makeAction("move", { node: target })} />
        </>
      )}
      <Action
        label="Restart"
        question={`Restart ${name}? ${RESTART_CONSEQUENCES[restart ?? "unknown"]}`}
        act={makeAction("restart")}
        isDangerous={restart !== "keeps state"}
        disabled={!isSupervised}
      />
      <Action
        label="End"
        question={`End ${name} for good? Its state is deleted, and its name becomes free.`}
        act={makeAction("end")}
        isDangerous
      />
    </div>
  )
}

export const Process = ({ name, sworm }: ProcessAddress) => {
  const [refreshCount, setRefreshCount] = useState(0)
  const live = useLive<ProcessReport>("why", { sworm, name }, REFRESH_MS, refreshCount)
  return (
    <section aria-labelledby="process">
      <header>
        <h2 id="process">{name}</h2>
        <span class="hint">in {sworm}</span>
      </header>
      <Loaded live={live}>
        {(report) => (
          <>
            <p class="place">
              <Status level={LEVELS[report.status] ?? "ok"}>{report.status}</Status>{" "}
              {report.holder === undefined ? null : (
                <>
                  on <NodeLink node={report.holder.node} />
                </>
              )}
              {report.status !== "moving" || report.pendingMove === undefined ? null : (
                <>
                  , moves to <NodeLink node={report.pendingMove} />
                </>
              )}
            </p>
            <p>
              <strong>Why there?</strong> {report.why}
            </p>
            {report.holder === undefined ? null : (
              <Actions
                {...report}
                name={name}
                sworm={sworm}
                onDone={() => setRefreshCount((previous) => previous + 1)}
              />
            )}
            {report.sends === undefined ? null : <Sends {...report.sends} />}
            <div class="columns">
              <div hidden={report.history.length === 0}>
                <h3>What happened to it</h3>
                <ol class="list timeline">
                  {report.history.toReversed().map(({ atMs, what }) => (
                    <li key={`${atMs} ${what}`}>
                      <Time ms={atMs} /> <span>{what}</span>
                    </li>
                  ))}
                </ol>
              </div>
              <div>
                <h3>Details</h3>
                <Facts report={report} />
              </div>
            </div>
            {report.views?.map((view) => (
              <div key={view}>
                <h3>View “{view}”</h3>
                <View name={name} sworm={sworm} view={view} />
              </div>
            ))}
            <Contents name={name} sworm={sworm} hasViews={(report.views?.length ?? 0) > 0} />
          </>
        )}
      </Loaded>
    </section>
  )
}
