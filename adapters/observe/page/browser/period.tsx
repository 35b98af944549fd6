/** The selector for the period that charts and tables cover. The choice is part of the URL. */
import { hrefOf, navigate, type Route, useRoute } from "./routing.ts"

const PERIODS_IN_MINUTES = [5, 15, 60]
const DEFAULT_MINUTES = 15

export const minutesOf = ({ query }: Route): number =>
  PERIODS_IN_MINUTES.find((period) => String(period) === query["minutes"]) ?? DEFAULT_MINUTES

export const Period = ({ minutes }: { readonly minutes: number }) => {
  const { path, query } = useRoute()
  return (
    <label class="period">
      Last{" "}
      <select
        value={minutes}
        onChange={({ currentTarget: { value } }) => navigate(hrefOf(path, { ...query, minutes: value }), true)}
      >
        {PERIODS_IN_MINUTES.map((period) => <option key={period} value={period}>{period} minutes</option>)}
      </select>
    </label>
  )
}
