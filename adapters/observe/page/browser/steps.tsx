/** Shows the steps of a workflow's execution on a time axis, with a bar for each attempt of a step. */
import type { ShownValue, TimelineStep } from "../../../workflow/timelineSchema.ts"
import { Time } from "./components.tsx"
import { countOf, formatDuration, formatPrecise } from "./format.ts"
import { hrefOf, useRoute } from "./routing.ts"
import { Code, formatJson } from "./values.tsx"

/**
 * Indents JSON. A string that isn't valid JSON, such as the message of a defect or a truncated value, stays unchanged.
 */
const indentJson = (text: string): string => {
  try {
    return formatJson(JSON.parse(text))
  } catch {
    return text
  }
}

export const Value = ({ id, isCut, text }: ShownValue) => {
  const { path, query } = useRoute()
  if (text === undefined) {
    return <p class="hint">Hidden: it was stored without the paths of its secrets</p>
  }
  return (
    <>
      <Code text={isCut ? `${text}…` : indentJson(text)} />
      {isCut ? <a href={hrefOf(path, { ...query, whole: id })}>Show all</a> : null}
    </>
  )
}

/** The name patterns of the steps that Effect creates internally, each with the kind that the dashboard shows. */
const BUILT_IN_STEPS = [
  [/^Activity\.retry\/(.*)\/\d+$/s, "retry"],
  [/^DurableQueue\/(.*)\/\w+$/s, "job"],
  [/^raceAll\/(?:Activity\/)?(.*)$/s, "race"]
] as const

export const labelOf = (
  { isCompensation, kind, name }: TimelineStep
): { readonly name: string; readonly kind: string } => {
  if (kind === "child") return { name: name.slice(0, name.lastIndexOf("/")), kind }
  const builtInStep = BUILT_IN_STEPS.find(([pattern]) => pattern.test(name))
  return builtInStep === undefined
    ? { name, kind: isCompensation ? "compensation" : kind }
    : { name: builtInStep[0].exec(name)![1]!, kind: builtInStep[1] }
}

const StepName = ({ step }: { readonly step: TimelineStep }) => {
  const { kind, name } = labelOf(step)
  const id = step.name.slice(name.length + 1)
  return (
    <span class="name">
      <b>{kind === "child" ? <a href={hrefOf(["execution", name, id])}>{name}</a> : name}</b>{" "}
      <small>
        {kind}
        {kind === "child" ? ` ${id.slice(0, 8)}` : null}
        {step.attempts === 1 ? null : `, ${countOf(step.attempts, "attempt")}`}
        {step.untilMs === undefined ? null : (
          <>
            , until <Time ms={step.untilMs} />
          </>
        )}
      </small>
    </span>
  )
}

interface TimeAxis {
  readonly fromMs: number
  readonly lengthMs: number
  readonly nowMs: number
}

const endTimeOf = ({ endMs, outcome, startMs }: TimelineStep["lastAttempts"][number], nowMs: number): number =>
  Math.max(startMs, endMs ?? (outcome === "abandoned" ? startMs : nowMs))

const Step = (
  { axis: { fromMs, lengthMs, nowMs }, step }: { readonly step: TimelineStep; readonly axis: TimeAxis }
) => {
  const { error, isEstimated, lastAttempts, outcome, result, startMs } = step
  const percentOfAxis = (ms: number): string => `${100 * ms / lengthMs}%`
  const row = (
    <>
      <StepName step={step} />
      <span class={`outcome ${outcome}`}>{outcome}</span>
      <span class="track">
        {lastAttempts.map((attempt, index) => {
          const durationMs = endTimeOf(attempt, nowMs) - attempt.startMs
          return (
            <i
              key={index}
              class={attempt.outcome}
              style={{ left: percentOfAxis(attempt.startMs - fromMs), width: percentOfAxis(durationMs) }}
              title={`${formatPrecise(attempt.startMs)}: ${attempt.outcome}, ${formatDuration(durationMs)}`}
            />
          )
        })}
      </span>
      <span class="took number" title={isEstimated ? "Counted from the step before it" : undefined}>
        {outcome === "abandoned"
          ? null
          : `${isEstimated ? "≈ " : ""}${formatDuration(endTimeOf(step, nowMs) - startMs)}`}
      </span>
    </>
  )
  if (result === undefined && error === undefined) return <div class="step">{row}</div>
  return (
    <details open={error !== undefined}>
      <summary class="step">{row}</summary>
      <dl class="facts">
        {Object.entries({ "Last error": error, Result: result }).map(([label, value]) =>
          value && (
            <div key={label} class={value === error ? "failure" : undefined}>
              <dt>{label}</dt>
              <dd>
                <Value {...value} />
              </dd>
            </div>
          )
        )}
      </dl>
    </details>
  )
}

export const Steps = ({ nowMs, steps }: { readonly steps: ReadonlyArray<TimelineStep>; readonly nowMs: number }) => {
  if (steps.length === 0) return <p class="empty">No steps</p>
  const fromMs = steps[0]!.startMs
  const lengthMs = Math.max(1, ...steps.map((step) => endTimeOf(step, nowMs) - fromMs))
  return (
    <>
      <div class="step axis">
        <small>
          <Time ms={fromMs} />
          <span>+{formatDuration(lengthMs / 2)}</span>
          <span>+{formatDuration(lengthMs)}</span>
        </small>
      </div>
      <ol class="steps" aria-label="Steps">
        {steps.map((step) => (
          <li key={step.index}>
            <Step step={step} axis={{ fromMs, lengthMs, nowMs }} />
          </li>
        ))}
      </ol>
    </>
  )
}
