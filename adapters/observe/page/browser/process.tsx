/** One process: where it runs and why, what has happened to it, and what it is busy with. */
import type { Details } from "../../../../src/services/inspection/details.ts"
import type { Explanation } from "../../../../src/Supervisor.ts"
import { compareNames } from "../../../../src/util/compareNames.ts"
import type { ComponentChildren } from "preact"
import { useState } from "preact/hooks"
import { Action } from "./confirm.tsx"
import { Contents } from "./contents.tsx"
import { countOf, formatMs } from "./format.ts"
import { useLive, useView } from "./live.ts"
import type { Level } from "./nodes.ts"
import { Loaded, NodeLink, Status, Time } from "./parts.tsx"
import { request } from "./requests.ts"
import { Sends } from "./sends.tsx"

const REFRESH_MS = 2000

type Found = Explanation & Partial<Details>

interface Name {
  readonly sworm: string
  readonly name: string
}

const LEVELS: Readonly<Partial<Record<Found["status"], Level>>> = {
  down: "critical",
  waiting: "warning",
  moving: "warning"
}

const Fact = ({ children, label }: { readonly label: string; readonly children: ComponentChildren }) => (
  <div>
    <dt>{label}</dt>
    <dd>{children}</dd>
  </div>
)

/** How many messages wait, and which: "3 messages: 2 × Get, Add". */
const mailboxText = (waiting: number, mailbox: Details["mailbox"] = []): string => {
  const counts = new Map<string, number>()
  for (const { message } of mailbox) counts.set(message, (counts.get(message) ?? 0) + 1)
  const messages = [...counts].map(([message, count]) => count === 1 ? message : `${count} × ${message}`)
  if (mailbox.length < waiting) messages.push("…")
  return waiting === 0 ? "empty" : `${countOf(waiting, "message")}: ${messages.join(", ")}`
}

const Facts = ({ found }: { readonly found: Found }) => {
  const { aliases = [], aliveSince, groups = [], holder, keptBy, mailbox, metadata, timers = [], type, waiting } = found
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

/** A view of the state that the process type declares, as it changes. */
const View = ({ name, sworm, view }: Name & { readonly view: string }) => (
  <Loaded live={useView({ sworm, name, view })}>
    {(value) => <pre>{JSON.stringify(value, null, 2)}</pre>}
  </Loaded>
)

/** Moves, restarts and ends a process. */
const Actions = ({ candidates, holder, name, onDone, sworm }: Found & Name & { readonly onDone: () => void }) => {
  const targets = candidates.map(({ node }) => node).filter((node) => node !== holder?.node).sort(compareNames)
  const [chosen, choose] = useState("")
  const target = targets.includes(chosen) ? chosen : targets[0]
  const act = (path: string, more: object = {}) => async (): Promise<void> => {
    await request(path, { body: { sworm, name, ...more } })
    onDone()
  }
  return (
    <div class="actions">
      {target === undefined ? null : (
        <>
          <label>
            Move to{" "}
            <select value={target} onChange={({ currentTarget: { value } }) => choose(value)}>
              {targets.map((node) => <option key={node} value={node}>{node}</option>)}
            </select>
          </label>
          <Action label="Move" question={`Move ${name} to ${target}?`} act={act("move", { node: target })} />
        </>
      )}
      <Action
        label="Restart"
        question={`Restart ${name}? It continues as after a crash.`}
        act={act("restart")}
      />
      <Action
        label="End"
        question={`End ${name} for good? Its state is deleted, and its name becomes free.`}
        act={act("end")}
        isDangerous
      />
    </div>
  )
}

export const Process = ({ name, sworm }: Name) => {
  const [version, setVersion] = useState(0)
  const live = useLive<Found>("why", { sworm, name }, REFRESH_MS, version)
  return (
    <section aria-labelledby="process">
      <header>
        <h2 id="process">{name}</h2>
        <span class="hint">in {sworm}</span>
      </header>
      <Loaded live={live}>
        {(found) => (
          <>
            <p class="place">
              <Status level={LEVELS[found.status] ?? "ok"}>{found.status}</Status>{" "}
              {found.holder === undefined ? null : (
                <>
                  on <NodeLink node={found.holder.node} />
                </>
              )}
              {found.status !== "moving" || found.pendingMove === undefined ? null : (
                <>
                  , moves to <NodeLink node={found.pendingMove} />
                </>
              )}
            </p>
            <p>
              <strong>Why there?</strong> {found.why}
            </p>
            {found.holder === undefined
              ? null
              : <Actions {...found} name={name} sworm={sworm} onDone={() => setVersion((last) => last + 1)} />}
            {found.sends === undefined ? null : <Sends {...found.sends} />}
            <div class="columns">
              <div hidden={found.history.length === 0}>
                <h3>What happened to it</h3>
                <ol class="list timeline">
                  {found.history.toReversed().map(({ atMs, what }) => (
                    <li key={`${atMs} ${what}`}>
                      <Time ms={atMs} /> <span>{what}</span>
                    </li>
                  ))}
                </ol>
              </div>
              <div>
                <h3>Details</h3>
                <Facts found={found} />
              </div>
            </div>
            {found.views?.map((view) => (
              <div key={view}>
                <h3>View “{view}”</h3>
                <View name={name} sworm={sworm} view={view} />
              </div>
            ))}
            <Contents name={name} sworm={sworm} hasViews={(found.views?.length ?? 0) > 0} />
          </>
        )}
      </Loaded>
    </section>
  )
}
