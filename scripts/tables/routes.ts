// The routes of the admin API. test/repository/tables.long.test.ts compares them with those of adapters/observe.
import { table } from "./markdown.ts"

/** The response of each `GET` route, by an example of its address. */
const responses: Readonly<Record<string, string>> = {
  "/members": "All nodes, and the settings that differ between them",
  "/nodes": "The load and the clock of each node",
  "/doctor": "The cluster's current problems, and the recently logged warnings, which have their time in `loggedMs`",
  "/overview?minutes=15": "Statistics for each node over time",
  "/messages?minutes=15":
    "Calls, errors and durations for each message. As in `/overview` and `/happened`, `partial` lists the nodes " +
    "whose data may be missing.",
  "/times": "This node's average [call times](../operate.md#find-slow-calls) over the last 30 to 60 seconds, in " +
    "milliseconds",
  "/happened?kinds=Crashed,Moved&before=MS&limit=100": "Events from all nodes, newest first",
  "/events": "Changes to the membership and to this node's processes, as server-sent events",
  "/lately": "The last 200 of those changes",
  "/sworms": "The number of processes in each sworm",
  "/find?text=de":
    "Matching process names in all sworms. You can filter by `sworm` and `node`, and pass the response's `next` " +
    "as `after` for the next page. A process that waits has no `node`. Sleeping processes match by prefix, and " +
    "aren't woken.",
  "/names?sworm=Counters&text=de": "Matching process names in one sworm",
  "/stored?sworm=Counters&prefix=de": "Durable processes. You can also filter by `group`, `type` and `metadata`.",
  "/why?sworm=Counters&name=device-42":
    "A process's location, history, timers, groups, metadata, queued messages, views and sends",
  "/view?sworm=Games&name=game-7&view=Field":
    "The values of a [view](../browsers.md#views-subscribe-to-live-state), as server-sent events",
  "/projections": "The status, backlog and lag of each projection",
  "/state?sworm=Bank&name=ada":
    "A [stored state](../backups.md#inspect-export-and-edit-stored-data). Requires `states: true`.",
  "/export?sworm=Bank&prefix=a":
    'All matching states as JSON lines, followed by `{"done":true}`. Requires `states: true`.',
  "/contents?sworm=Bank&name=ada": "A state and one page of a collection, for the dashboard",
  "/inboxes": "The inboxes, with their counts and their lag",
  "/dead-letters?inbox=Billing/Account&name=acme":
    "Dead letters as JSON lines, without payloads. `name` is optional. After a failure, the last line has an " +
    "`error`.",
  "/workflows": "The workflows that the nodes run",
  "/executions?workflow=Order&status=Stuck": "The executions of a workflow",
  "/execution?workflow=Order&id=ID&from=0": "Up to 1,000 steps of an execution, and what the execution is waiting for",
  "/newest?workflow=Order": "Execution counts and the newest executions, for the dashboard",
  "/timeline?workflow=Order&id=ID": "An execution's timeline, for the dashboard"
}

/** The fields of the body of each `POST` route. Routes with the same fields share a row. */
const bodies: Readonly<Record<string, string>> = {
  "/call": "`sworm`, `name`, `message` and `payload`. Send the request to a node that hosts the sworm.",
  "/move": "`sworm`, `name` and the target `node`",
  "/restart, /return, /end": "`sworm` and `name`",
  "/state": "`sworm`, `name`, `revision` and `state`. Requires `states: true`.",
  "/reset": "`sworm`, `name` and `dropState`. Requires `states: true`.",
  "/retry, /discard": "`inbox`, `name` and the dead letter's `id`",
  "/resume, /interrupt": "`workflow` and the execution's `id`",
  "/cordon, /uncordon, /forget": "`node`",
  "/rebuild, /purge": "A projection's `sworm`, `type` and `name`. `/rebuild` also takes `deleteUnknown`.",
  "/drain": "`node`, and a timeout in `seconds`"
}

const rowsOf = (routes: Readonly<Record<string, string>>): Array<Array<string>> =>
  Object.entries(routes).map(([paths, text]) => [paths.split(", ").map((path) => `\`${path}\``).join(", "), text])

export const routesPage = (): string =>
  [
    "# Routes of the admin API",
    "The admin API uses the same address and [access token](../operate.md#protect-the-dashboard-with-a-token) " +
    "as the dashboard. Responses are JSON unless noted otherwise.",
    "## Read cluster data",
    table(["`GET`", "Response"], rowsOf(responses)),
    "Lists return 100 names per page. You can raise `limit` to 500, or to 200 for `/stored`. To get the next " +
    "page, pass the response's `next` value as the parameter `from` for `/names`, or as `after` for `/stored` " +
    "and `/executions`.",
    "`/stored` examines at most 10,000 processes per request. With `count=true`, it counts the matches among " +
    "them, so add up the counts of all pages to get the total.",
    "## Perform actions",
    table(["`POST`", "Fields of the JSON body"], rowsOf(bodies))
  ].join("\n\n") + "\n"
