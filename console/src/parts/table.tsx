// A table that sorts and filters through the URL. A long one draws only the rows in sight.
import {
  type ReactElement,
  type ReactNode,
  type RefObject,
  useEffect,
  useMemo,
  useRef,
  useState,
  useSyncExternalStore,
} from "react";
import { useParameter } from "../data/location";
import { Empty } from "./layout";
import { State, tally, urgencyOf } from "./state";
import { byName, matches } from "./text";

export interface Column<Row> {
  title: string;
  /** For sorting and filtering; also the cell, unless there is `cell`. */
  value: (row: Row) => string | number | null | undefined;
  cell?: (row: Row) => ReactNode;
  width?: string;
  /** The cell has sentences. In a narrow window it gets a line of its own. */
  isProse?: boolean;
}

interface TableProps<Row> {
  /** The plural noun for the rows. It also names the table's parameters in the URL. */
  noun: string;
  rows: Row[];
  columns: Column<Row>[];
  /** Adds a second column and a filter, and puts trouble first. */
  stateOf?: (row: Row) => string;
  keepsOrder?: boolean;
  isBare?: boolean;
  /** Shows each cell whole, on several lines if necessary, even in a long table. */
  wraps?: boolean;
  empty?: ReactNode;
}

const rowPx = 41;
const spareRows = 20;
/** A table with up to this many rows wraps its cells, because it need not leave rows out. */
const wrappingRowsMax = 200;

/** Below this width, the style sheet gives a row several lines. */
const narrow = matchMedia("(max-width: 76rem)");

function onWidth(notify: () => void): () => void {
  narrow.addEventListener("change", notify);
  return () => narrow.removeEventListener("change", notify);
}

function useRowsInSight(body: RefObject<HTMLElement | null>, total: number): [number, number] {
  const [first, setFirst] = useState(0);
  useEffect(() => {
    const measure = (): void => setFirst(Math.floor(-(body.current?.getBoundingClientRect().top ?? 0) / rowPx));
    measure();
    addEventListener("scroll", measure, { passive: true });
    return () => removeEventListener("scroll", measure);
  }, [body, total]);
  const size = Math.ceil(Math.max(innerHeight, screen.height) / rowPx) + 2 * spareRows;
  const from = Math.max(0, Math.min(first - spareRows, total - size));
  return [from, Math.min(total, from + size)];
}

function compareBy<Row>({ value }: Column<Row>, left: Row, right: Row): number {
  const [a, b] = [value(left) ?? "", value(right) ?? ""];
  return typeof a === "number" && typeof b === "number" ? a - b : byName(String(a), String(b));
}

function Body<Row>({ rows, columns, wraps }: Pick<TableProps<Row>, "rows" | "columns" | "wraps">): ReactElement {
  const body = useRef<HTMLTableSectionElement>(null);
  const [firstInSight, to] = useRowsInSight(body, rows.length);
  // No spacer can stand in for rows of unknown height, so a table that wraps grows while the user scrolls.
  const from = wraps ? 0 : firstInSight;
  return (
    <tbody ref={body} className={wraps ? "wraps" : undefined}>
      <tr aria-hidden style={{ height: from * rowPx }} />
      {rows.slice(from, to).map((row, i) => (
        <tr key={from + i} aria-rowindex={from + i + 2} style={wraps ? undefined : { height: rowPx }}>
          {columns.map(({ title, value, cell, isProse }) => (
            <td
              key={title}
              className={isProse ? "prose" : undefined}
              data-title={title}
              title={String(value(row) ?? "")}
            >
              {(cell ?? value)(row)}
            </td>
          ))}
        </tr>
      ))}
      <tr aria-hidden style={{ height: wraps ? 0 : (rows.length - to) * rowPx }} />
    </tbody>
  );
}

export function Table<Row>({
  noun,
  rows,
  columns: given,
  stateOf,
  keepsOrder,
  isBare,
  wraps,
  empty,
}: TableProps<Row>): ReactElement {
  const [query, setQuery] = useParameter(noun);
  const [state, setState] = useParameter(`${noun}.state`);
  const [order, setOrder] = useParameter(`${noun}.sort`);
  const isNarrow = useSyncExternalStore(onWidth, () => narrow.matches);
  const columns = useMemo(() => {
    const all = [...given];
    if (stateOf)
      all.splice(1, 0, {
        title: "State",
        width: "9.5rem",
        value: stateOf,
        cell: (row) => <State state={stateOf(row)} />,
      });
    return all;
  }, [given, stateOf]);
  const sorted = useMemo(() => {
    const chosen = columns.find(({ title }) => order === title || order === `-${title}`);
    if (chosen) return [...rows].sort((a, b) => (order === chosen.title ? 1 : -1) * compareBy(chosen, a, b));
    const urgency = (row: Row): number => (stateOf ? urgencyOf(stateOf(row)) : 0);
    return keepsOrder ? rows : [...rows].sort((a, b) => urgency(a) - urgency(b) || compareBy(columns[0]!, a, b));
  }, [rows, columns, order, stateOf, keepsOrder]);
  if (rows.length === 0) return <>{empty ?? <Empty title={`No ${noun}`} />}</>;
  const found = query
    ? sorted.filter((row) => matches(columns.map(({ value }) => value(row)).join(" "), query))
    : sorted;
  const shown = state ? found.filter((row) => stateOf?.(row) === state) : found;
  const counts = stateOf && { ...(state && { [state]: 0 }), ...tally(found.map(stateOf)) };
  return (
    <>
      {(!isBare || query) && (
        <div className="toolbar">
          <input
            type="search"
            aria-label={`Filter ${noun}`}
            placeholder={`Filter ${noun}`}
            value={query}
            onChange={(event) => setQuery(event.target.value)}
          />
          {counts && (
            <select aria-label="State" value={state} onChange={(event) => setState(event.target.value)}>
              <option value="">Any state</option>
              {Object.entries(counts).map(([name, amount]) => (
                <option key={name} value={name}>
                  {name} ({amount})
                </option>
              ))}
            </select>
          )}
          <span className="muted">
            {shown.length.toLocaleString("en")} of {rows.length.toLocaleString("en")}
          </span>
        </div>
      )}
      <table aria-label={noun} aria-rowcount={shown.length + 1}>
        <thead>
          <tr>
            {columns.map(({ title, width }) => (
              <th
                key={title}
                style={{ width }}
                aria-sort={order === title ? "ascending" : order === `-${title}` ? "descending" : undefined}
              >
                <button onClick={() => setOrder(order === title ? `-${title}` : order === `-${title}` ? "" : title)}>
                  {title}
                </button>
              </th>
            ))}
          </tr>
        </thead>
        <Body rows={shown} columns={columns} wraps={wraps || isNarrow || shown.length <= wrappingRowsMax} />
      </table>
      {shown.length === 0 && <Empty title={`No ${noun} match`} />}
    </>
  );
}
