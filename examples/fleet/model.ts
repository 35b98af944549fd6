/** What the fleet stores, and how it is searched. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Index, Process, Sworm, View } from "@sworm/sworm"

/** `at` is the device's time in ms, `tenths` are of a degree, and `battery` is in percent. */
export const Reading = Schema.Struct({ at: Schema.Int, tenths: Schema.Int, battery: Schema.Int, firmware: Schema.Int })
export const Command = Schema.Struct({ id: Schema.String, action: Schema.String })
export const Orders = Schema.Struct({ desiredFirmware: Schema.Int, commands: Schema.Array(Command) })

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
    Rpc.make("Report", { payload: Reading.fields, primaryKey: ({ at }) => String(at) }),
    Rpc.make("Silence"),
    Rpc.make("Upgrade", { payload: { firmware: Schema.Int } }),
    Rpc.make("Command", { payload: Command.fields, primaryKey: ({ id }) => id }),
    Rpc.make("Done", { payload: { id: Schema.String } }),
    Rpc.make("History", { success: Schema.Array(Reading) }).annotate(Process.Reads, true)
  ]
})

export const history = Collection.of(Twin, "history", Reading, { keys: "integer" })
export const orders = View.of(Twin, "orders", Orders, (twin) => twin)

export const bySite = Index.of(Twin, "bySite", (twin) => [twin.site, twin.isOnline])
export const byFirmware = Index.of(Twin, "byFirmware", (twin) => [twin.firmware])
export const lowBattery = Index.of(Twin, "lowBattery", (twin) => twin.battery < 20 ? [twin.site] : undefined)

const Totals = Schema.Struct({ readings: Schema.Int, tenths: Schema.Int })

/** A site adds up the readings of its devices, also of those that were decommissioned since. */
export const Site = Process.make("Site", {
  state: Totals,
  protocol: [
    Rpc.make("Add", { payload: { tenths: Schema.Int } }),
    Rpc.make("CloseDay"),
    Rpc.make("Totals", { success: Totals }).annotate(Process.Reads, true)
  ]
})

/** The totals of each night, by its ISO date. */
export const nightly = Collection.of(Site, "nightly", Totals)

export class Twins extends Sworm.Service<Twins>()("Twins", { processes: [Twin], durable: true }) {}
export class Sites extends Sworm.Service<Sites>()("Sites", { processes: [Site], durable: true }) {}

/** A name for each connected device, which ends with its socket. */
export class Connections extends Sworm.Service<Connections>()("Connections", { processes: [], durable: false }) {}
