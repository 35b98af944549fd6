/**
 * Shows the sends of a process that have not been confirmed yet, and the other processes from which it has received
 * sends.
 */
import type { SendsSummary, SendSummary } from "../../../../src/services/inspection/pendingSends.ts"
import { ProcessLink } from "./components.tsx"
import { countOf, formatMs } from "./format.ts"

const PendingSend = ({ ageMs, message, name, sworm, why }: SendSummary) => (
  <li>
    <strong>{message}</strong> to <ProcessLink sworm={sworm} name={name} />{" "}
    <span class="hint">in {sworm}, for {formatMs(ageMs)}</span>
    <div>{why}</div>
  </li>
)

const OmittedCount = ({ count }: { readonly count: number }) =>
  count === 0 ? null : <li class="hint">and {count} more</li>

export const Sends = ({ firstSenders, oldest, pending, senders }: SendsSummary) => (
  <div class="columns sends">
    {pending === 0 ? null : (
      <div>
        <h3>{countOf(pending, "pending send")}</h3>
        <ol class="list">
          {oldest.map((send, index) => <PendingSend key={index} {...send} />)}
          <OmittedCount count={pending - oldest.length} />
        </ol>
      </div>
    )}
    {senders === 0 ? null : (
      <div>
        <h3>{countOf(senders, "sender")} on record</h3>
        <ol class="list">
          {firstSenders.map(({ name, sworm }, index) => (
            <li key={index}>
              <ProcessLink sworm={sworm} name={name} /> <span class="hint">in {sworm}</span>
            </li>
          ))}
          <OmittedCount count={senders - firstSenders.length} />
        </ol>
      </div>
    )}
  </div>
)
