/**
 * The tables and functions of the store in PostgreSQL.
 *
 * | table | rows |
 * | --- | --- |
 * | `state` | one: the version of the tables, and the revision up to which `changes` was deleted |
 * | `revision` | one: the store's revision. Its lock puts all changes into one order |
 * | `entries` | the keys as they are |
 * | `changes` | the last changes, by revision, for those who watch |
 * | `fenced` | the values of processes that write with their fencing tokens |
 * | `leases` | one for each node. Its holder writes `renewed`; when that has stood still for the lease's time, others end it |
 *
 * Each request is one call of a function, so that no lock waits for a client. The functions are PL/pgSQL and volatile:
 * each of their statements sees what was committed before it began, also after a wait for the lock of `revision`.
 */
import { type NeededRights, READ_WRITE } from "../sql/rights.ts"

/** Raised for a lease that has ended. */
export const LEASE_ENDED = "SW001"
/** Raised if the store's revision is lower than one that a client has seen: the server has lost changes. */
export const CHANGES_LOST = "SW002"
/** Raised if transactions aren't `READ COMMITTED`. */
export const WRONG_ISOLATION = "SW003"

const VERSION = 1

export interface StoreTables {
  /** Where they are, for texts: `public.sworm_`. */
  readonly place: string
  /** The channel on which changes are announced. */
  readonly channel: string
  readonly schema: string
  readonly state: string
  readonly revision: string
  readonly entries: string
  readonly changes: string
  readonly leases: string
  readonly fenced: string
  /** The functions. Their names have a version, so that nodes of two releases can work together. */
  readonly transact: string
  readonly read: string
  readonly renew: string
  readonly end: string
  readonly restore: string
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`
const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`

/** The longest name of a channel, in bytes. */
const CHANNEL_BYTES_MAX = 63

export const tablesOf = (schema: string, prefix: string): StoreTables => {
  const named = (name: string): string => `${quoted(schema)}.${quoted(prefix + name)}`
  const place = `${schema}.${prefix}`
  return {
    place,
    // a long one is shortened in the middle of the schema's name: a channel in common only wakes more often
    channel: new TextEncoder().encode(place).length <= CHANNEL_BYTES_MAX ? place : prefix,
    schema: quoted(schema),
    state: named("state"),
    revision: named("revision"),
    entries: named("entries"),
    changes: named("changes"),
    leases: named("leases"),
    fenced: named("fenced"),
    transact: named("transact1"),
    read: named("read1"),
    renew: named("renew1"),
    end: named("end1"),
    restore: named("restore1")
  }
}

/** The backend's name in the mark of a snapshot store. Nodes with other tables are another cluster. */
export const nameInMark = ({ place }: StoreTables): string => `PostgreSQL (${place}*)`

export const rightsOfBackend = (tables: StoreTables): NeededRights => {
  const { changes, end, entries, leases, read, renew, restore, revision, state, transact } = tables
  return {
    [state]: ["SELECT", "UPDATE"],
    [revision]: ["SELECT", "UPDATE"],
    [entries]: READ_WRITE,
    [changes]: ["SELECT", "INSERT", "DELETE"],
    [leases]: READ_WRITE,
    ...Object.fromEntries([transact, read, renew, end, restore].map((name) => [name, ["EXECUTE" as const]]))
  }
}

export const rightsOfFencedStore = ({ fenced, state }: StoreTables): NeededRights => ({
  [state]: ["SELECT"],
  [fenced]: ["SELECT", "INSERT", "UPDATE"]
})

/** The kinds of conditions and steps in the arguments of `transact`. */
export const CONDITION = { created: 0, changed: 1, changedBefore: 2, value: 3 } as const
export const STEP = { readBefore: 0, put: 1, delete: 2, deleteRange: 3, readAfter: 4 } as const

/** A database may be set to answer before a change is durable, which the store must not. */
const durable = `
  if current_setting('synchronous_commit') in ('off', 'local', 'remote_write') then
    perform set_config('synchronous_commit', 'on', true);
  end if;`

const announced = ({ channel }: StoreTables): string =>
  `if announces then perform pg_notify(${literal(channel)}, at::text); end if;`

/** A time as a number, exactly. */
export const microseconds = (time: string): string => `(extract(epoch from ${time}) * 1000000)::bigint`

/** Reads a table that has one row. The planner, which may take it for thousands, would else compile statements (JIT). */
export const single = (table: string): string => `(select * from ${table} limit 1)`

/** Creates what is missing, in one statement. Several nodes may run it at the same time. */
export const creation = (tables: StoreTables): string => {
  const { state, changes, end, entries, fenced, leases, read, renew, restore, revision, schema, transact } = tables
  return `do $setup$ begin
perform pg_advisory_xact_lock(hashtext(${literal(`sworm ${tables.place}`)}));
-- another node may have been first
if to_regclass(${literal(state)}) is not null then
  if exists (select from ${state} where version >= ${VERSION}) then return; end if;
end if;
if to_regnamespace(${literal(schema)}) is null then create schema ${schema}; end if;

create table if not exists ${revision} (
  one boolean primary key default true check (one), revision bigint not null) with (fillfactor = 10);
create table if not exists ${entries} (
  key bytea primary key, value bytea not null, created bigint not null, changed bigint not null, lease bigint)
  with (fillfactor = 80);
create index if not exists ${quoted(`${nameOf(entries)}_lease`)} on ${entries} (lease) where lease is not null;
create table if not exists ${changes} (
  revision bigint, key bytea, value bytea, created bigint, primary key (revision, key))
  with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_insert_scale_factor = 0.1);
create table if not exists ${fenced} (
  id bytea primary key, key text not null, epoch bigint not null, copy text not null, turn bigint not null, value text);
create table if not exists ${leases} (
  id bigint primary key, seconds int not null, renewed timestamptz not null) with (fillfactor = 50);

-- jit: a plan for which others are switched off looks so expensive that it would be compiled each time
create or replace function ${transact}(
  seen bigint, announces boolean,
  when_kind int[], when_key bytea[], when_revision bigint[], when_value bytea[],
  step_branch int[], step_kind int[], step_key bytea[], step_value bytea[], step_lease bigint[]
) returns table (step int, key bytea, value bytea, created bigint, changed bigint) language plpgsql volatile
set lock_timeout = '2s' set jit = off set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off
as $body$
#variable_conflict use_column
declare
  at bigint;
  chosen int;
  written bigint := 0;
  more bigint;
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    raise exception 'transactions must be READ COMMITTED' using errcode = '${WRONG_ISOLATION}';
  end if;${durable}
  -- the only wait; what follows sees all that was committed before
  select r.revision + 1 into strict at from ${revision} r for no key update;
  if at <= seen then
    raise exception 'revision % was seen before, and % is the last one', seen, at - 1 using errcode = '${CHANGES_LOST}';
  end if;
  select case when coalesce(bool_and(coalesce(case w.kind
      when ${CONDITION.created} then coalesce(e.created, 0) = w.revision
      when ${CONDITION.changed} then coalesce(e.changed, 0) = w.revision
      when ${CONDITION.changedBefore} then coalesce(e.changed, 0) < w.revision
      else e.value = w.value end, false)), true) then 1 else 0 end into chosen
    from unnest(when_kind, when_key, when_revision, when_value) w (kind, key, revision, value)
    left join ${entries} e on e.key = w.key;
  if ${STEP.readBefore} = any (step_kind) then
    return query select s.at::int, e.key, e.value, e.created, e.changed
      from unnest(step_branch, step_kind, step_key) with ordinality s (branch, kind, key, at)
      join ${entries} e on e.key = s.key where s.branch = chosen and s.kind = ${STEP.readBefore};
  end if;
  if ${STEP.delete} = any (step_kind) then
    with gone as (
      delete from ${entries} e using unnest(step_branch, step_kind, step_key) s (branch, kind, key)
        where s.branch = chosen and s.kind = ${STEP.delete} and e.key = s.key returning e.key)
    insert into ${changes} select at, g.key, null, 0 from gone g;
    get diagnostics more = row_count;
    written := written + more;
  end if;
  if ${STEP.deleteRange} = any (step_kind) then
    with gone as (
      delete from ${entries} e using unnest(step_branch, step_kind, step_key, step_value) s (branch, kind, key, value)
        where s.branch = chosen and s.kind = ${STEP.deleteRange} and e.key >= s.key and (s.value is null or e.key < s.value)
        returning e.key)
    insert into ${changes} select at, g.key, null, 0 from gone g;
    get diagnostics more = row_count;
    written := written + more;
  end if;
  if ${STEP.put} = any (step_kind) then
    if exists (select from unnest(step_branch, step_lease) s (branch, lease)
      where s.branch = chosen and s.lease is not null and not exists (select from ${leases} l where l.id = s.lease)) then
      raise exception 'the lease has ended' using errcode = '${LEASE_ENDED}';
    end if;
    with put as (
      insert into ${entries} as e (key, value, created, changed, lease)
        select s.key, s.value, at, at, s.lease
          from unnest(step_branch, step_kind, step_key, step_value, step_lease) s (branch, kind, key, value, lease)
          where s.branch = chosen and s.kind = ${STEP.put}
        on conflict (key) do update set value = excluded.value, changed = excluded.changed, lease = excluded.lease
        returning e.key, e.value, e.created)
    insert into ${changes} select at, p.key, p.value, p.created from put p;
    get diagnostics more = row_count;
    written := written + more;
  end if;
  if written > 0 then
    update ${revision} set revision = at;
    ${announced(tables)}
  else
    at := at - 1;
  end if;
  if ${STEP.readAfter} = any (step_kind) then
    return query select s.at::int, e.key, e.value, e.created, e.changed
      from unnest(step_branch, step_kind, step_key) with ordinality s (branch, kind, key, at)
      join ${entries} e on e.key = s.key where s.branch = chosen and s.kind = ${STEP.readAfter};
  end if;
  return query select 0, null::bytea, null::bytea, at, chosen::bigint;
end $body$;

-- stable: all of it sees the same moment, so that no change is missing below the revision
create or replace function ${read}(seen bigint, first_key bytea, end_key bytea, most int)
returns table (last bigint, pruned bigint, changed bigint, key bytea, value bytea, created bigint) language plpgsql stable
set jit = off set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off as $body$
#variable_conflict use_column
begin
  return query select r.revision, s.pruned, null::bigint, null::bytea, null::bytea, null::bigint
    from ${revision} r, ${state} s;
  return query select null::bigint, null::bigint, c.revision, c.key, c.value, c.created from ${changes} c
    where c.revision > seen and c.key >= first_key and c.key < end_key order by c.revision, c.key limit most;
end $body$;

create or replace function ${renew}(lease bigint) returns int language plpgsql volatile set lock_timeout = '2s' as $body$
declare
  lasts int;
begin${durable}
  update ${leases} set renewed = clock_timestamp() where id = lease returning seconds into lasts;
  return lasts;
end $body$;

create or replace function ${end}(ended bigint, since bigint, announces boolean) returns boolean
language plpgsql volatile set lock_timeout = '2s' set jit = off set enable_seqscan = off as $body$
#variable_conflict use_column
declare
  at bigint;
begin${durable}
  select r.revision + 1 into strict at from ${revision} r for no key update;
  -- its holder may have renewed it during the wait
  delete from ${leases} l where l.id = ended and (since is null or ${microseconds("l.renewed")} = since);
  if not found then return false; end if;
  with gone as (delete from ${entries} e where e.lease = ended returning e.key)
    insert into ${changes} select at, g.key, null, 0 from gone g;
  if found then
    update ${revision} set revision = at;
    ${announced(tables)}
  end if;
  return true;
end $body$;

create or replace function ${restore}(seen bigint) returns void
language plpgsql volatile set lock_timeout = '2s' as $body$
#variable_conflict use_column
begin${durable}
  update ${revision} set revision = seen + 1 where revision < seen;
  -- who has seen lost changes, or missed the others, reads everything anew
  if found then update ${state} set pruned = seen + 1 where pruned <= seen; end if;
end $body$;

insert into ${revision} values (true, 1) on conflict do nothing;
create table if not exists ${state} (
  one boolean primary key default true check (one), version int not null, needed int not null, pruned bigint not null)
  with (fillfactor = 10);
insert into ${state} values (true, ${VERSION}, 1, 0)
  on conflict (one) do update set version = excluded.version where ${quoted(nameOf(state))}.version < excluded.version;
end $setup$`
}

/** The unquoted name of a table. */
const nameOf = (table: string): string => table.slice(table.lastIndexOf('."') + 2, -1).replaceAll('""', '"')

export const isCurrent = (version: number): boolean => version >= VERSION
export const isKnown = (needed: number): boolean => needed <= VERSION
