"""django-cacheops, whose scripts use keys that they do not declare. Each step has its own entry node."""

import multiprocessing
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import django
from django.conf import settings
from django.db import connection, models
from django.test.utils import CaptureQueriesContext

from scenario import REDIS_URLS, await_replication, expect, main

Model = type[models.Model]


def at_node(node: int, database: Path, is_inside_out: bool, work: Callable[[Model], None]) -> None:
    """Runs an app in a process of its own, because cacheops has one connection for all."""

    def app() -> None:
        settings.configure(
            INSTALLED_APPS=["cacheops"],
            DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": database}},
            CACHEOPS_REDIS=REDIS_URLS[node],
            CACHEOPS={"cacheops.product": {"ops": "all", "timeout": 100}},
            CACHEOPS_INSIDEOUT=is_inside_out,
        )
        django.setup()

        class Product(models.Model):
            kind = models.IntegerField()
            price = models.IntegerField()

            class Meta:
                # Only models of an installed app can be unpickled.
                app_label = "cacheops"

        work(Product)

    process = multiprocessing.get_context("fork").Process(target=app, daemon=True)
    process.start()
    process.join()
    if process.exitcode != 0:
        sys.exit(f"{work.__name__} failed")
    await_replication()


def expect_prices(product: Model, kind: int, prices: list[int], query_count: int) -> None:
    with CaptureQueriesContext(connection) as queries:
        expect([each.price for each in product.objects.filter(kind=kind).cache(lock=True)], prices)
    expect(len(queries), query_count)


def fill(product: Model) -> None:
    with connection.schema_editor() as editor:
        editor.create_model(product)
    for kind in (1, 2):
        product.objects.create(kind=kind, price=10 * kind)
        expect_prices(product, kind, [10 * kind], query_count=1)


def change(product: Model) -> None:
    expect_prices(product, 1, [10], query_count=0)
    changed = product.objects.get(kind=1)
    changed.price = 11
    changed.save()


def see_change(product: Model) -> None:
    expect_prices(product, 1, [11], query_count=1)
    expect_prices(product, 2, [20], query_count=0)


def invalidate_all_products(product: Model) -> None:
    from cacheops import invalidate_model

    invalidate_model(product)
    expect_prices(product, 2, [20], query_count=1)


def run(is_inside_out: bool) -> None:
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        for node, work in enumerate([fill, change, see_change, invalidate_all_products]):
            at_node(node, Path(folder) / "shop", is_inside_out, work)


def test_a_change_invalidates_only_its_queries() -> None:
    run(is_inside_out=False)


def test_the_same_inside_out() -> None:
    run(is_inside_out=True)


main(globals())
