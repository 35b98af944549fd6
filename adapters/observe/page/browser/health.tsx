/**
 * The banner that shows the cluster's worst problem with its remedy, and any lost states. Below it are all current
 * problems with their advice, and apart from those, the warnings that the nodes have logged.
 */
import type { ClusterHealth, OverviewResponse } from "../../responses.ts"
import { Failure, NodeLink, Time } from "./components.tsx"
import { countOf } from "./format.ts"
import type { Live } from "./liveData.ts"
import { type NodeSummary, summarise } from "./nodes.ts"

const SYMBOLS: Readonly<Record<ClusterHealth["level"], string>> = { ok: "✓", warning: "!", critical: "✕" }

const MAX_LISTED_NODES = 8

const UnhealthyNodes = ({ nodes }: { readonly nodes: ReadonlyArray<NodeSummary> }) => (
  <>
    {nodes.slice(0, MAX_LISTED_NODES).map(({ node: { node }, status }, index) => (
      <span key={node}>
        {index === 0 ? "" : ", "}
        <NodeLink node={node} /> ({status})
      </span>
    ))}
    {nodes.length > MAX_LISTED_NODES ? ` and ${countOf(nodes.length - MAX_LISTED_NODES, "more node")}` : null}
  </>
)

/** Shows the worst problem, and links each unhealthy node once. */
const Summary = ({ nodes, text }: { readonly nodes: ReadonlyArray<NodeSummary>; readonly text: string }) => {
  const subject = nodes.find(({ node: { node }, status }) => text.startsWith(`"${node}" is ${status}`))?.node.node
  const others = nodes.filter(({ node: { node } }) => node !== subject)
  const lead = subject !== undefined ? ". Also look at " : text === "" ? "Look at " : ". Look at "
  return (
    <>
      {subject === undefined ? text : (
        <>
          Node <NodeLink node={subject} />
          {text.slice(`"${subject}"`.length)}
        </>
      )}
      {others.length === 0 ? null : (
        <>
          {lead}
          <UnhealthyNodes nodes={others} />
        </>
      )}
    </>
  )
}

const PastWarnings = ({ pastWarnings }: ClusterHealth) => (
  <details class="past">
    <summary>Earlier warnings in the logs</summary>
    <p class="hint">Their causes may have ended, so they don't count as problems.</p>
    <ol class="list timeline">
      {pastWarnings.map(({ atMs, text }) => (
        <li key={text}>
          <Time ms={atMs} /> <span>{text}</span>
        </li>
      ))}
    </ol>
  </details>
)

export const Health = ({ live, live: { data, error } }: { readonly live: Live<OverviewResponse> }) => {
  if (error !== undefined) {
    return (
      <p class="health critical" role="alert">
        ✕ <Failure {...live} />
      </p>
    )
  }
  if (data === undefined) return <p class="health">Loading…</p>
  const { findings, level: reportedLevel, pastWarnings, text } = data.health
  const [worst, ...others] = findings
  const losses = others.find(({ of }) => of === "states")
  const nodes = summarise(data).filter(({ level }) => level === "warning" || level === "critical")
  const level = reportedLevel === "ok" && nodes.length > 0 ? "warning" : reportedLevel
  return (
    <div class={`health ${level}`}>
      <p role="status">
        <span aria-hidden="true">{SYMBOLS[level]}</span>{" "}
        <Summary nodes={nodes} text={level === reportedLevel ? text : ""} />
      </p>
      {worst?.advice === undefined ? null : <p class="remedy">What to do: {worst.advice}</p>}
      {losses === undefined ? null : <p class="losses">{losses.text}</p>}
      {findings.length === 0 ? null : (
        <details class="problems">
          <summary>What is wrong, and what to do</summary>
          <ul>
            {findings.map(({ advice, condition, text }) => (
              <li key={text}>
                {condition === undefined ? text : `${text} [${condition}]`}
                {advice === undefined ? null : <small>{advice}</small>}
              </li>
            ))}
          </ul>
        </details>
      )}
      {pastWarnings.length === 0 ? null : <PastWarnings {...data.health} />}
    </div>
  )
}
