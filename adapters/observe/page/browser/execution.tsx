/**
 * The dashboard page for one execution of a workflow, with its status, a timeline of its steps, and its payload, result
 * and error.
 */
import { useState } from "preact/hooks"
import type { TimelineResponse } from "../../responses.ts"
import { Loaded, Time } from "./components.tsx"
import { Action } from "./confirm.tsx"
import { countOf, formatDuration } from "./format.ts"
import { useLive } from "./liveData.ts"
import { request } from "./requests.ts"
import { hrefOf, useRoute } from "./routing.ts"
import { labelOf, Steps, Value } from "./steps.tsx"
import { Pages } from "./values.tsx"
import { StatusOf } from "./workflows.tsx"

const REFRESH_MS = 3000

interface TimelineProps {
  readonly timeline: TimelineResponse
}

const isUnfinished = ({ status }: TimelineResponse): boolean => ["Running", "Suspended", "Stuck"].includes(status)

const Summary = ({ timeline }: TimelineProps) => {
  const { count, current, nowMs, pageSize, sinceMs = nowMs, startedMs, status } = timeline
  const { path } = useRoute()
  return (
    <dl class="summary">
      <div>
        <dt>Status</dt>
        <dd>
          <StatusOf status={status} />
        </dd>
      </div>
      {startedMs === undefined ? null : (
        <>
          <div>
            <dt>Started</dt>
            <dd>
              <Time ms={startedMs} />
            </dd>
          </div>
          <div>
            <dt>Duration</dt>
            <dd>{formatDuration((isUnfinished(timeline) ? nowMs : sinceMs) - startedMs)}</dd>
          </div>
        </>
      )}
      {current.map((step) => {
        const { kind, name } = labelOf(step)
        const href = hrefOf(path, { from: step.index - step.index % pageSize })
        return (
          <div key={step.index}>
            <dt class="sentence">{step.outcome === "waiting" ? "waits for" : step.outcome} {kind}</dt>
            <dd>{count > pageSize ? <a href={href}>{name}</a> : name}</dd>
          </div>
        )
      })}
    </dl>
  )
}

const Values = ({ timeline: { error, payload, result, showsValues } }: TimelineProps) =>
  showsValues
    ? (
      <div class="columns">
        {Object.entries({ Payload: payload, Result: result, Error: error }).map(([label, value]) =>
          value && (
            <div key={label} class={value === error ? "failure" : undefined}>
              <h3>{label}</h3>
              <Value {...value} />
            </div>
          )
        )}
      </div>
    )
    : <p class="empty">To see payloads, results and errors, give Observe.layer the options states: true and token</p>

export const Execution = ({ id, workflow }: { readonly workflow: string; readonly id: string }) => {
  const { from, whole } = useRoute().query
  const [refreshCount, setRefreshCount] = useState(0)
  const live = useLive<TimelineResponse>("timeline", { workflow, id, from, whole }, REFRESH_MS, refreshCount)
  const name = live.data?.key || id
  const makeAction = (path: string) => async (): Promise<void> => {
    await request(path, { body: { workflow, id } })
    setRefreshCount((previous) => previous + 1)
  }
  return (
    <section class="execution">
      <header>
        <h2>
          <a href={hrefOf(["workflows", workflow])}>{workflow}</a> / {name}
        </h2>
        {live.data?.id === name ? null : <span class="hint">{live.data?.id}</span>}
        {live.data === undefined || !isUnfinished(live.data) ? null : (
          <div class="actions">
            <Action
              label="Resume"
              question={`Resume ${name}? A step at which it is stuck runs again.`}
              act={makeAction("resume")}
              disabled={live.data.status === "Running"}
            />
            <Action
              label="Interrupt"
              question={`Interrupt ${name} and its children for good? Its compensations will run.`}
              act={makeAction("interrupt")}
              isDangerous
            />
          </div>
        )}
      </header>
      <Loaded live={live}>
        {(timeline) => (
          <>
            <Summary timeline={timeline} />
            {timeline.reason ? <p class="reason sentence">{timeline.reason}</p> : null}
            <h3>
              Timeline <small>{countOf(timeline.count, "step")}</small>
            </h3>
            <Steps steps={timeline.steps} nowMs={timeline.nowMs} />
            <Pages count={timeline.count} size={timeline.pageSize} />
            <Values timeline={timeline} />
          </>
        )}
      </Loaded>
    </section>
  )
}
