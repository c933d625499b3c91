// The columns of a Parquet file, from its footer alone. Sources: Apache Parquet, parquet.thrift
// (FileMetaData, SchemaElement); Apache Thrift, "Thrift Compact protocol encoding".
import { readRange } from "./objects.js";

const SCHEMA_BYTES_MAX = 1024 ** 2, DEPTH_MAX = 64;
const PHYSICAL = ["boolean", "int32", "int64", "int96", "float", "double", "binary", "fixed binary"];
const CONVERTED = ["string", "map", "map", "list", "enum", "decimal", "date", "time", "time", "timestamp", "timestamp",
  "uint8", "uint16", "uint32", "uint64", "int8", "int16", "int32", "int64", "json", "bson", "interval"];
const LOGICAL = { 1: "string", 2: "map", 3: "list", 7: "time", 8: "timestamp", 11: "null", 14: "uuid", 15: "float16", 16: "variant" };

// Returns the fields of a struct by their numbers, up to `lastField`. Throws RangeError.
function readThrift(bytes, lastField) {
  let at = 0;
  const take = (count) => {
    if (!(at + count <= bytes.length)) throw new RangeError("the footer ends early");
    return bytes.subarray(at, (at += count));
  };
  const varint = () => {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const [byte] = take(1);
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  const integer = (zigzag = varint()) => (zigzag % 2 ? -(zigzag + 1) / 2 : zigzag / 2);

  function struct(depth, last) {
    const fields = {};
    for (let id = 0, header; id !== last && (header = take(1)[0]);) {
      id = header >> 4 ? id + (header >> 4) : integer();
      fields[id] = (header & 15) <= 2 ? (header & 15) === 1 : value(header & 15, depth);
    }
    return fields;
  }

  function value(type, depth) {
    if (depth > DEPTH_MAX) throw new RangeError("the footer nests too deeply");
    if (type <= 3) return take(1)[0];
    if (type <= 6) return integer();
    if (type === 7) return take(8);
    if (type === 8) return new TextDecoder().decode(take(varint()));
    if (type === 12) return struct(depth + 1);
    if (type > 10) throw new RangeError("no schema has this type");
    const [header] = take(1), items = [];
    for (let left = header >> 4 === 15 ? varint() : header >> 4; left > 0; --left) items.push(value(header & 15, depth + 1));
    return items;
  }

  return struct(0, lastField);
}

// {rows, columns: [[path, type]]}. Throws RangeError if the file is no Parquet.
export async function readSchema(file) {
  const tail = await readRange(file, "-8"), length = new DataView(tail.buffer).getUint32(0, true), start = file.size - 8 - length;
  if (String.fromCharCode(...tail.subarray(4)) !== "PAR1" || start < 4 || length === 0) throw new RangeError("no footer");
  // The schema and the number of rows come first; the row groups behind them may take many MiB.
  const { 2: schema, 3: rows } = readThrift(await readRange(file, `${start}-${start + Math.min(length, SCHEMA_BYTES_MAX) - 1}`), 3);
  if (!Array.isArray(schema) || typeof rows !== "number") throw new RangeError("no schema");
  const columns = [], parents = [];
  for (const { 1: physical, 4: name, 5: children, 6: converted, 7: scale, 8: precision, 10: logical } of schema.slice(1)) {
    while (parents.at(-1)?.left === 0) parents.pop();
    if (parents.length > 0) parents.at(-1).left -= 1;
    const path = (parents.at(-1)?.path ?? "") + name, type = CONVERTED[converted] ?? LOGICAL[Object.keys(logical ?? {})[0]] ?? PHYSICAL[physical];
    if (children > 0) parents.push({ path: path + ".", left: children });
    else columns.push([path, type === "decimal" ? `decimal(${precision}, ${scale ?? 0})` : type]);
  }
  return { rows, columns };
}
