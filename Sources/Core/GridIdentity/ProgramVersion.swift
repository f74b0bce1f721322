/// The version of the software, as `--version`, `INFO` and the other listings report it.
package let programVersion = "0.5.0"
