"""PyIceberg on both sides of the REST protocol.

read URL USER:PASSWORD TABLE FORBIDDEN_TABLE   prints what a client sees
serve                                          prints its port, and is an external catalog
"""
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qs

from pyiceberg.catalog.rest import CreateTableRequest, RestCatalog
from pyiceberg.exceptions import CommitFailedException, ForbiddenError
from pyiceberg.io.pyarrow import PyArrowFileIO
from pyiceberg.table import CommitTableRequest, DataScan
from pyiceberg.table.metadata import new_table_metadata
from pyiceberg.table.sorting import UNSORTED_SORT_ORDER
from pyiceberg.table.update import update_table_metadata


def rows_of(scan):
    return sorted([row.get("n"), row.get("note")] for row in scan.to_arrow().to_pylist())


def read(url, credential, name, forbidden_name):
    catalog = RestCatalog("broker", uri=url, credential=credential)
    [namespace] = catalog.list_namespaces()
    assert catalog.namespace_exists(namespace) and catalog.table_exists((*namespace, name))
    forbidden = 0
    for attempt in (catalog.load_table, catalog.table_exists):
        try:
            attempt((*namespace, forbidden_name))
        except ForbiddenError:
            forbidden += 1
    tables = [table[-1] for table in catalog.list_tables(namespace)]
    rows = rows_of(catalog.load_table((*namespace, name)).scan())
    print(json.dumps({"tables": tables, "rows": rows, "forbidden": forbidden}))


class Catalog(BaseHTTPRequestHandler):
    """PyIceberg validates and applies each commit. Each token is good for five requests.
    The first commit to each table that adds a snapshot is applied, but answered with 504."""

    tables, namespaces, answered_late = {}, set(), set()
    token, token_uses = 0, 0

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        try:
            status, answer = self.route(self.path.strip("/").split("/"), body)
        except Exception as failure:
            status, answer = 409 if isinstance(failure, CommitFailedException) else 400, {"error": {"message": repr(failure)}}
        content = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_GET

    def route(self, path, body):
        match path:
            case ["rows", name]:
                return 200, rows_of(DataScan(self.tables[name], PyArrowFileIO())) if name in self.tables else []
            case ["snapshots", name]:
                return 200, [snapshot.snapshot_id for snapshot in self.tables[name].snapshots]
            case ["v1", "oauth", "tokens"] if parse_qs(body)["client_secret"] == ["pencil"]:
                Catalog.token, Catalog.token_uses = Catalog.token + 1, 0
                return 200, {"access_token": f"t{Catalog.token}"}
        Catalog.token_uses += 1
        if self.headers["Authorization"] != f"Bearer t{Catalog.token}" or Catalog.token_uses > 5:
            return 401, {}
        match self.command, path[1:]:
            case "GET", ["config?warehouse=lake"]:
                return 200, {"overrides": {"prefix": "w1"}}
            case "POST", ["w1", "namespaces"]:
                self.namespaces.update(json.loads(body)["namespace"])
                return 200, {}
            case "GET", ["w1", "namespaces", space] if space in self.namespaces:
                return 200, {}
            case "POST", ["w1", "namespaces", space, "tables"] if space in self.namespaces:
                new = CreateTableRequest.model_validate({"write-order": None, **json.loads(body)})
                self.tables[new.name] = new_table_metadata(
                    new.table_schema, new.partition_spec, UNSORTED_SORT_ORDER, new.location, new.properties)
                return self.load(new.name)
            case "GET", ["w1", "namespaces", _, "tables", name] if name in self.tables:
                return self.load(name)
            case "POST", ["w1", "namespaces", space, "tables", name]:
                return self.commit(space, name, body)
        return 404, {}

    def commit(self, space, name, body):
        commit = CommitTableRequest.model_validate({"identifier": {"namespace": [space], "name": name}, **json.loads(body)})
        for requirement in commit.requirements:
            requirement.validate(self.tables[name])
        self.tables[name] = update_table_metadata(self.tables[name], commit.updates, enforce_validation=True)
        if "add-snapshot" in body and name not in self.answered_late:
            self.answered_late.add(name)
            return 504, {}
        return self.load(name)

    def load(self, name):
        return 200, {"metadata": json.loads(self.tables[name].model_dump_json())}


def serve():
    server = HTTPServer(("127.0.0.1", 0), Catalog)
    print(server.server_port, flush=True)
    server.serve_forever()


{"read": read, "serve": serve}[sys.argv[1]](*sys.argv[2:])
