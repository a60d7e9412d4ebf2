package agentpage

import (
	"embed"
	"net/http"

	"github.com/holdline/holdline/linkd/apps/staticpage"
)

// Path is where an application listener serves the page.
const Path = "/agent/"

//go:embed files
var embedded embed.FS

// Handler serves the files under Path.
func Handler() http.Handler { return staticpage.Handler(Path, embedded) }
