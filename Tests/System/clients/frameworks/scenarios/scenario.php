<?php
// What the scenarios in PHP share.

const HOST = '127.0.0.1';

/** The ports of the entry nodes for `REDIS` or `MEMCACHED`. */
function ports(string $protocol): array
{
    return array_map('intval', explode(',', getenv("{$protocol}_PORTS")));
}

function expect(mixed $actual, mixed $expected): void
{
    if ($actual !== $expected) {
        throw new RuntimeException('got ' . json_encode($actual) . ', expected ' . json_encode($expected));
    }
}

/** For a read through another node than the write, and for an expiry. */
function eventually(callable $read, mixed $expected): void
{
    for ($attempt = 0; ($actual = $read()) !== $expected && $attempt < 250; $attempt++) {
        usleep(20_000);
    }
    expect($actual, $expected);
}

/** Before another node acts on what it reads, where reading twice would change the outcome. */
function awaitReplication(): void
{
    usleep(500_000);
}

/** Runs `$work` for each argument in a process of its own, all at once; returns the sum of their results, each below 255. */
function together(array $arguments, callable $work): int
{
    $children = [];
    foreach ($arguments as $argument) {
        $child = pcntl_fork();
        if ($child === 0) {
            exit((int) $work($argument));
        }
        $children[] = $child;
    }
    $results = array_map(
        fn ($child) => pcntl_waitpid($child, $status) > 0 && pcntl_wifexited($status) ? pcntl_wexitstatus($status) : 255,
        $children
    );
    expect(in_array(255, $results, true), false);
    return array_sum($results);
}

/** Lists the scenarios, or runs the one that the argument names. A warning is a failure. */
function main(array $scenarios): void
{
    error_reporting(E_ALL & ~E_DEPRECATED);
    set_error_handler(function (int $level, string $message) {
        if (error_reporting() & $level) {
            throw new ErrorException($message);
        }
    });
    set_exception_handler(function (Throwable $failure) {
        $frames = array_filter($failure->getTrace(), fn ($frame) => ($frame['file'] ?? '') === realpath($_SERVER['argv'][0]));
        $line = reset($frames)['line'] ?? $failure->getLine();
        fwrite(STDERR, "line $line: {$failure->getMessage()} {$failure->getPrevious()?->getMessage()}\n");
        exit(255);
    });
    if ($_SERVER['argc'] > 1) {
        $scenarios[$_SERVER['argv'][1]]();
    } else {
        echo implode("\n", array_keys($scenarios)), "\n";
    }
}
