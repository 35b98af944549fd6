/** What the fleet stores, and how it is searched. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Index, Process, Sworm, View } from "@sworm/sworm"

/** `at` is the device's time in ms, `tenths` are of a degree, and `battery` is in percent. */
export const Reading = Schema.Struct({ at: Schema.Int, tenths: Schema.Int, battery: Schema.Int, firmware: Schema.Int })
export const Command = Schema.Struct({ id: Schema.String, action: Schema.String })
export const Orders = Schema.Struct({ desiredFirmware: Schema.Int })

/** The device has no socket, so the command has not run. */
export class Offline extends Schema.TaggedError<Offline>()("Offline", { message: Schema.String }) {}
/** The device hasn't replied. The command may have run, so repeat it with the same id. */
export class NoReply extends Schema.TaggedError<NoReply>()("NoReply", { message: Schema.String }) {}

/** Each name begins with its tenant, so one tenant's routes can't reach the devices and sites of another. */
export const Id = Schema.String.check(Schema.isPattern(/^[\w-]{1,64}$/))
export const nameOf = (tenant: string, id: string): string => `${tenant}/${id}`
export const tenantOf = (name: string): string => name.slice(0, name.indexOf("/"))

/** The twin of a device has what the device has reported, and what it should do. */
export const Twin = Process.make("Twin", {
  args: { site: Schema.String },
  state: Schema.Struct({
    site: Schema.String,
    isOnline: Schema.Boolean,
    battery: Schema.Int,
    firmware: Schema.Int,
    readings: Schema.Int,
    ...Orders.fields
  }),
  rememberKeys: "1 day",
  protocol: [
    Rpc.make("Connected", { success: Schema.String }), // returns the site
    Rpc.make("Report", { payload: Reading.fields, primaryKey: ({ at }) => String(at) }),
    Rpc.make("Silence"),
    Rpc.make("Upgrade", { payload: { firmware: Schema.Int } }),
    Rpc.make("Command", { payload: Command.fields, success: Schema.String, error: Schema.Union([Offline, NoReply]) }),
    Rpc.make("History", { success: Schema.Array(Reading) }).annotate(Process.Reads, true)
  ]
})

export const history = Collection.of(Twin, "history", Reading, { keys: "integer" })
export const orders = View.of(Twin, "orders", Orders, (twin) => twin)

export const bySite = Index.of(Twin, "bySite", (twin) => [twin.site, twin.isOnline])
export const byFirmware = Index.of(Twin, "byFirmware", (twin) => [twin.firmware])
export const lowBattery = Index.of(Twin, "lowBattery", (twin) => twin.battery < 20 ? [twin.site] : undefined)

const Totals = Schema.Struct({ readings: Schema.Int, tenths: Schema.Int })

/** A site adds up the readings of its devices, also of those that were decommissioned since. It also counts its devices. */
export const Site = Process.make("Site", {
  state: Schema.Struct({ totals: Totals, deviceCount: Schema.Int }),
  protocol: [
    Rpc.make("Add", { payload: { tenths: Schema.Int } }),
    Rpc.make("CloseDay"),
    Rpc.make("Totals", { success: Totals }).annotate(Process.Reads, true)
  ]
})

/** The radio of a site carries this many readings an hour. Each device is told its share. */
export const BUDGET = 6000
export const share = View.of(
  Site,
  "share",
  Schema.Int,
  ({ deviceCount }) => Math.floor(BUDGET / Math.max(1, deviceCount))
)

/** The totals of each night, by its ISO date. */
export const nightly = Collection.of(Site, "nightly", Totals)

export class Twins extends Sworm.Service<Twins>()("Twins", { processes: [Twin], durable: true }) {}
export class Sites extends Sworm.Service<Sites>()("Sites", { processes: [Site], durable: true }) {}

/** The socket of a connected device. Its name is that of the twin, and ends with the socket. */
export const Connection = Process.make("Connection", {
  protocol: [Rpc.make("Ask", { payload: Command.fields, success: Schema.String })]
})
export class Connections
  extends Sworm.Service<Connections>()("Connections", { processes: [Connection], durable: false }) {}
