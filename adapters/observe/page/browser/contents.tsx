/** Components that show the stored state of a process, and the entries of its collections. */
import type { ContentsResponse } from "../../responses.ts"
import { Loaded } from "./components.tsx"
import { useLive } from "./liveData.ts"
import { hrefOf, useRoute } from "./routing.ts"
import { Code, formatJson } from "./values.tsx"

const REFRESH_MS = 10_000

const StoredValue = ({ unreadable, value }: ContentsResponse["entries"][number]) => (
  <>
    {unreadable === undefined ? null : <p class="error">Unreadable: {unreadable}</p>}
    {value === undefined ? null : <Code text={formatJson(value)} />}
  </>
)

const Collections = ({ collection, collections, entries, hasMore }: ContentsResponse) => {
  const { path, query } = useRoute()
  const after = JSON.stringify(entries.at(-1)?.key)
  return (
    <>
      <h3>Collections</h3>
      <nav class="choices" aria-label="Collections">
        {collections.map((collectionName) => (
          <a
            key={collectionName}
            href={hrefOf(path, { collection: collectionName })}
            aria-current={collectionName === collection ? "true" : undefined}
          >
            {collectionName}
          </a>
        ))}
      </nav>
      {entries.length === 0 ? <p class="empty">No entries</p> : null}
      <dl class="facts entries">
        {entries.map(({ key, ...entry }) => (
          <div key={JSON.stringify(key)}>
            <dt>{key}</dt>
            <dd>
              <StoredValue {...entry} />
            </dd>
          </div>
        ))}
      </dl>
      <p class="pages">
        <span>{query["after"] === undefined ? null : <a href={hrefOf(path, { collection })}>First page</a>}</span>
        {hasMore ? <a href={hrefOf(path, { collection, after })}>Next page</a> : null}
      </p>
    </>
  )
}

interface ContentsProps {
  readonly sworm: string
  readonly name: string
  /**
   * Whether the page already shows the process's declared views. If so, the "Stored state" section is hidden when the
   * stored state can't be shown, instead of explaining why.
   */
  readonly hasViews: boolean
}

export const Contents = ({ hasViews, name, sworm }: ContentsProps) => {
  const { after, collection } = useRoute().query
  const query = { sworm, name, collection, after }
  const live = useLive<ContentsResponse | { readonly whyNot: string }>("contents", query, REFRESH_MS)
  if (hasViews && live.data !== undefined && "whyNot" in live.data) return null
  return (
    <>
      <h3>Stored state</h3>
      <Loaded live={live}>
        {(contents) =>
          "whyNot" in contents ? <p class="hint sentence">{contents.whyNot}</p> : (
            <>
              <StoredValue value={contents.state} unreadable={contents.unreadable} />
              {contents.collection === undefined ? null : <Collections {...contents} />}
            </>
          )}
      </Loaded>
    </>
  )
}
