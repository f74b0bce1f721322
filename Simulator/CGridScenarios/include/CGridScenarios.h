#ifndef CGRIDSCENARIOS_H
#define CGRIDSCENARIOS_H

/// The text of the files in configs/simulator, each followed by a form feed, with a zero byte at the end.
///
/// This is C because `#embed` reads files outside the target's folder and has the build track them.
const unsigned char *_Nonnull grid_shipped_scenarios(void);

#endif
