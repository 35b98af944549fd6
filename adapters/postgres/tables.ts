/**
 * The tables and functions of the store in PostgreSQL.
 *
 * | table | rows |
 * | --- | --- |
 * | `state` | one row, with the version of the tables and the revision up to which `changes` was pruned |
 * | `revision` | one row, with the store's revision. The lock on this row serializes all changes |
 * | `entries` | the current keys and values |
 * | `changes` | the recent changes by revision, which watches read |
 * | `fenced` | the values of processes that write with their fencing tokens |
 * | `leases` | one row for each node, which updates `renewed`. Other nodes end a lease that isn't renewed in time |
 *
 * Each request is one call of a function, so that no lock is held while the server waits for a client. The functions
 * that write are volatile PL/pgSQL: each of their statements sees everything that was committed before the statement
 * began, even after a wait for the lock on `revision`.
 */
import { type NeededRights, READ_WRITE } from "../sql/privileges.ts"

/** The SQLSTATE code that the functions raise for a lease that has ended. */
export const LEASE_ENDED = "SW001"
/**
 * The SQLSTATE code for a server that has lost changes: its revision is lower than a revision that a client has seen.
 */
export const CHANGES_LOST = "SW002"
/** The SQLSTATE code for a transaction whose isolation level isn't `READ COMMITTED`. */
export const WRONG_ISOLATION = "SW003"

const TABLES_VERSION = 1

/** The quoted, schema-qualified names of the store's tables and functions. */
export interface StoreTables {
  /** The schema and the prefix, as messages show them: `public.sworm_`. */
  readonly qualifiedPrefix: string
  /** The channel on which changes are announced. */
  readonly channel: string
  readonly schema: string
  readonly state: string
  readonly revision: string
  readonly entries: string
  readonly changes: string
  readonly leases: string
  readonly fenced: string
  /**
   * The name of the SQL function that executes a transaction. This function's name, like those of the functions below,
   * ends in a version number, so that nodes of two releases can work together.
   */
  readonly transact: string
  readonly read: string
  readonly renew: string
  readonly end: string
  readonly restore: string
}

const quoteIdentifier = (name: string): string => `"${name.replaceAll('"', '""')}"`
const quoteLiteral = (text: string): string => `'${text.replaceAll("'", "''")}'`

/** The maximum length of a channel's name, in bytes. */
const CHANNEL_BYTES_MAX = 63

/** Returns the names of the tables and functions with this prefix in this schema. */
export const tablesOf = (schema: string, prefix: string): StoreTables => {
  const qualifiedName = (name: string): string => `${quoteIdentifier(schema)}.${quoteIdentifier(prefix + name)}`
  const qualifiedPrefix = `${schema}.${prefix}`
  return {
    qualifiedPrefix,
    // If the qualified prefix is too long for a channel's name, the schema is left out. Clusters that then share a
    // channel receive each other's notifications, which only causes extra reads.
    channel: new TextEncoder().encode(qualifiedPrefix).length <= CHANNEL_BYTES_MAX ? qualifiedPrefix : prefix,
    schema: quoteIdentifier(schema),
    state: qualifiedName("state"),
    revision: qualifiedName("revision"),
    entries: qualifiedName("entries"),
    changes: qualifiedName("changes"),
    leases: qualifiedName("leases"),
    fenced: qualifiedName("fenced"),
    transact: qualifiedName("transact1"),
    read: qualifiedName("read1"),
    renew: qualifiedName("renew1"),
    end: qualifiedName("end1"),
    restore: qualifiedName("restore1")
  }
}

/**
 * Returns the name of this backend, as it appears in the snapshot store's note of which cluster uses that store. The
 * name includes the table prefix, because nodes with other tables belong to another cluster.
 */
export const nameInMark = ({ qualifiedPrefix }: StoreTables): string => `PostgreSQL (${qualifiedPrefix}*)`

/** Returns the privileges that the backend needs. */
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

/** Returns the privileges that the fenced store needs. */
export const rightsOfFencedStore = ({ fenced, state }: StoreTables): NeededRights => ({
  [state]: ["SELECT"],
  [fenced]: ["SELECT", "INSERT", "UPDATE"]
})

/** The codes for the kinds of conditions in the arguments of `transact`. */
export const CONDITION = { created: 0, changed: 1, changedBefore: 2, value: 3 } as const
/** The codes for the kinds of steps in the arguments of `transact`. */
export const STEP = { readBefore: 0, put: 1, delete: 2, deleteRange: 3, readAfter: 4 } as const

/**
 * Makes the current transaction durable, even if the database is configured to confirm commits before they are durable.
 */
const FORCE_DURABLE_COMMIT = `
  if current_setting('synchronous_commit') in ('off', 'local', 'remote_write') then
    perform set_config('synchronous_commit', 'on', true);
  end if;`

const notifySql = ({ channel }: StoreTables): string =>
  `if announces then perform pg_notify(${quoteLiteral(channel)}, at::text); end if;`

/** Returns SQL that converts a timestamp to microseconds since the epoch, without loss of precision. */
export const microsecondsSql = (time: string): string => `(extract(epoch from ${time}) * 1000000)::bigint`

/**
 * Returns SQL that reads a table with a single row. Without the `limit`, the planner may expect thousands of rows, and
 * then spends time on JIT compilation.
 */
export const singleRowSql = (table: string): string => `(select * from ${table} limit 1)`

/** Returns one statement that creates the missing tables and functions. Several nodes may run it concurrently. */
export const createTablesSql = (tables: StoreTables): string => {
  const { state, changes, end, entries, fenced, leases, read, renew, restore, revision, schema, transact } = tables
  return `do $setup$ begin
perform pg_advisory_xact_lock(hashtext(${quoteLiteral(`sworm ${tables.qualifiedPrefix}`)}));
-- another node may have been first
if to_regclass(${quoteLiteral(state)}) is not null then
  if exists (select from ${state} where version >= ${TABLES_VERSION}) then return; end if;
end if;
if to_regnamespace(${quoteLiteral(schema)}) is null then create schema ${schema}; end if;

create table if not exists ${revision} (
  one boolean primary key default true check (one), revision bigint not null) with (fillfactor = 10);
create table if not exists ${entries} (
  key bytea primary key, value bytea not null, created bigint not null, changed bigint not null, lease bigint)
  with (fillfactor = 80);
create index if not exists ${
    quoteIdentifier(`${unqualifiedName(entries)}_lease`)
  } on ${entries} (lease) where lease is not null;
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
  end if;${FORCE_DURABLE_COMMIT}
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
    ${notifySql(tables)}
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
begin${FORCE_DURABLE_COMMIT}
  update ${leases} set renewed = clock_timestamp() where id = lease returning seconds into lasts;
  return lasts;
end $body$;

create or replace function ${end}(ended bigint, since bigint, announces boolean) returns boolean
language plpgsql volatile set lock_timeout = '2s' set jit = off set enable_seqscan = off as $body$
#variable_conflict use_column
declare
  at bigint;
begin${FORCE_DURABLE_COMMIT}
  select r.revision + 1 into strict at from ${revision} r for no key update;
  -- its holder may have renewed it during the wait
  delete from ${leases} l where l.id = ended and (since is null or ${microsecondsSql("l.renewed")} = since);
  if not found then return false; end if;
  with gone as (delete from ${entries} e where e.lease = ended returning e.key)
    insert into ${changes} select at, g.key, null, 0 from gone g;
  if found then
    update ${revision} set revision = at;
    ${notifySql(tables)}
  end if;
  return true;
end $body$;

create or replace function ${restore}(seen bigint) returns void
language plpgsql volatile set lock_timeout = '2s' as $body$
#variable_conflict use_column
begin${FORCE_DURABLE_COMMIT}
  update ${revision} set revision = seen + 1 where revision < seen;
  -- who has seen lost changes, or missed the others, reads everything anew
  if found then update ${state} set pruned = seen + 1 where pruned <= seen; end if;
end $body$;

insert into ${revision} values (true, 1) on conflict do nothing;
create table if not exists ${state} (
  one boolean primary key default true check (one), version int not null, needed int not null, pruned bigint not null)
  with (fillfactor = 10);
insert into ${state} values (true, ${TABLES_VERSION}, 1, 0)
  on conflict (one) do update set version = excluded.version where ${
    quoteIdentifier(unqualifiedName(state))
  }.version < excluded.version;
end $setup$`
}

/** Returns the name of a table without its schema and quotes. */
const unqualifiedName = (table: string): string => table.slice(table.lastIndexOf('."') + 2, -1).replaceAll('""', '"')

/** Whether tables of this version need no upgrade. */
export const isCurrentVersion = (version: number): boolean => version >= TABLES_VERSION
/** Whether this release can use tables that require at least the version `needed`. */
export const isSupportedVersion = (needed: number): boolean => needed <= TABLES_VERSION
